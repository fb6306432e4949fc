using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Xunit;

namespace Trefoil.Cluster.Everything;

/// <summary>Each answer to a client is right, wrong, or a failure: an error, or marked as incomplete.</summary>
/// <remarks>A failure is allowed only if its request overlaps a fault or the recovery from it.</remarks>
internal sealed class Verdicts
{
    private const int ShownProblems = 40;

    private readonly ConcurrentDictionary<string, Tally> _tallies = [];
    private readonly ConcurrentQueue<string> _problems = [];
    private long _calmSince;

    /// <summary>Writes a line of the test's output, with the time as the nodes' logs have it.</summary>
    public static void Log(string line) =>
        TestContext.Current.TestOutputHelper?.WriteLine($"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} {line}");

    public async Task DuringFaultAsync(Func<Task> fault)
    {
        Volatile.Write(ref _calmSince, long.MaxValue);
        await fault();
        Volatile.Write(ref _calmSince, Stopwatch.GetTimestamp());
    }

    /// <summary>Judges an answer to a request that was sent at a <see cref="Stopwatch"/> timestamp.</summary>
    public void Answered(string kind, long sentAt, string request, string expected, string answer)
    {
        TallyOf(kind).Add(Stopwatch.GetElapsedTime(sentAt), isFailure: false);
        if (answer != expected)
        {
            Report($"wrong answer to {request}: expected '{expected}', got '{answer}'");
        }
    }

    public void Failed(string kind, long sentAt, string request, string error)
    {
        TallyOf(kind).Add(Stopwatch.GetElapsedTime(sentAt), isFailure: true);
        if (sentAt > Volatile.Read(ref _calmSince))
        {
            Report($"failure without a fault in {request}: {error}");
        }
    }

    public void Report(string problem)
    {
        _problems.Enqueue(problem);
        if (_problems.Count <= ShownProblems)
        {
            Log(problem);
        }
    }

    public void AssertAllRight() => Assert.True(
        _problems.IsEmpty, $"{_problems.Count} problems:\n{string.Join('\n', _problems.Take(ShownProblems))}");

    public override string ToString() => string.Join(
        '\n', _tallies.OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => $"{each.Key}: {each.Value}"));

    private Tally TallyOf(string kind) => _tallies.GetOrAdd(kind, _ => new());

    private sealed class Tally
    {
        private readonly Lock _gate = new();
        private long _answers;
        private long _failures;
        private TimeSpan _longest;

        public void Add(TimeSpan took, bool isFailure)
        {
            lock (_gate)
            {
                _answers += isFailure ? 0 : 1;
                _failures += isFailure ? 1 : 0;
                _longest = took > _longest ? took : _longest;
            }
        }

        public override string ToString() => string.Create(
            CultureInfo.InvariantCulture,
            $"{_answers} answers, {_failures} failures, the slowest after {_longest.TotalSeconds:F1} s");
    }
}
