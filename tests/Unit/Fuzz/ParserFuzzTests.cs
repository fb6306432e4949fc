using System.Diagnostics;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Fuzz;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Fuzz;

/// <summary>No input makes a parser throw, hang, or overflow a stack of 1 MiB.</summary>
/// <remarks><c>./build.sh fuzz</c> runs this for longer, guided by coverage and under a memory cap.</remarks>
public sealed class ParserFuzzTests
{
    private const int MaxKeptBytes = 2048;

    /// <summary>For one input. Most take microseconds.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private static readonly int Seed = Setting("TREFOIL_FUZZ_SEED") ?? 1;
    private static readonly int? Seconds = Setting("TREFOIL_FUZZ_SECONDS");

    /// <summary>Gets each input before it runs, since a stack overflow leaves no other trace of it.</summary>
    private static readonly string? InputFile = Environment.GetEnvironmentVariable("TREFOIL_FUZZ_INPUT");

    private volatile byte[] _input = [];

    internal static bool IsLong => Seconds is not null || Soak.IsOn;

    public static TheoryData<string> Parsers() => [.. FuzzTargets.All.Keys];

    [Theory]
    [MemberData(nameof(Parsers))]
    [Trait(Soak.Trait, "yes")]
    [Slow]
    public void Long_deep_and_damaged_input_is_read_or_refused(string parser)
    {
        Exception? failure = null;
        var thread = new Thread(() => failure = Record.Exception(() => Run(parser)), 1 << 20) { IsBackground = true };
        thread.Start();
        for (var last = _input; !thread.Join(Deadline); last = _input)
        {
            Assert.False(last == _input, $"seed {Seed}: {last.Length} bytes hang: {FuzzedServer.Show(last)}");
        }

        Assert.True(failure is null, $"seed {Seed}: {_input.Length} bytes: {FuzzedServer.Show(_input)}\n{failure}");
    }

    private static int? Setting(string name) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), out var value) ? value : null;

    private static byte[] Mutate(List<byte[]> corpus, Prng random)
    {
        var bytes = corpus[random.Below(corpus.Count)].ToList();
        for (var changes = 1 + random.Below(3); changes > 0; changes--)
        {
            var (at, other) = (random.Below(bytes.Count + 1), corpus[random.Below(corpus.Count)]);
            var start = random.Below(other.Length);
            var piece = other[start..Math.Min(other.Length, start + 1 + random.Below(24))];
            switch (random.Below(8))
            {
                case < 2:
                    bytes.RemoveRange(at, random.Below(Math.Min(24, bytes.Count - at) + 1));
                    bytes.InsertRange(at, piece);
                    break;
                case 2 when random.Chance(0.02):
                    bytes.InsertRange(at, Enumerable.Repeat(piece, 1 << random.Below(12)).SelectMany(same => same));
                    break;
                case 3:
                    bytes.InsertRange(at, Enumerable.Repeat(random.Chance(0.5) ? (byte)'9' : (byte)0xff, piece.Length));
                    break;
                default:
                    FuzzTests.Damage(bytes, random);
                    break;
            }
        }

        return [.. bytes];
    }

    private void Run(string parser)
    {
        var (target, random, coverage) = (FuzzTargets.All[parser](), new Prng((ulong)Seed), new Coverage());
        using var file = InputFile is null ? null : File.OpenHandle(InputFile, FileMode.Create, FileAccess.Write);
        bool FindsNews(byte[] input)
        {
            _input = input;
            if (file is not null)
            {
                RandomAccess.Write(file, input, 0);
                RandomAccess.SetLength(file, input.Length);
            }

            target.Read(input);
            return coverage.TakeNews();
        }

        var corpus = target.Seeds.Where(seed => seed.Length > 0).ToList();
        corpus.ForEach(seed => FindsNews(seed));
        foreach (var input in target.LongAndDeep(IsLong ? 1_000_000 : 30_000))
        {
            FindsNews(input);
        }

        var (began, count) = (Stopwatch.GetTimestamp(), 0);
        var rounds = Seconds is null ? Soak.Times(1000, 100_000) : 0;
        for (; count < rounds || Stopwatch.GetElapsedTime(began).TotalSeconds < Seconds; count++)
        {
            if (Mutate(corpus, random) is var input && FindsNews(input) && input.Length <= MaxKeptBytes)
            {
                corpus.Add(input);
            }
        }

        TestContext.Current.SendDiagnosticMessage($"{parser}: {count} mutations, {coverage.Branches} branches");
        Assert.True(Seconds is null || coverage.Branches > 0, "the assemblies are not instrumented");
    }
}
