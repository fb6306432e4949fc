using System.Text;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Store;

/// <summary>Claims with <c>setAt</c>, and keys with long histories.</summary>
public sealed class UpdateTests : IDisposable
{
    private static readonly LensOptions All = new() { Lens = LensKind.All };
    private static readonly EngineLimits Few = new() { Candidates = 5 };

    private readonly StoreWorld _world = Open();

    public void Dispose() => _world.Dispose();

    [Fact]
    public void An_update_replaces_only_what_its_own_author_said_before()
    {
        _world.Post(Say(1, "Paris", 10), Say(2, "Rome", 20), Say(1, "Berlin", 30, setAt: 1), Say(1, "Oslo", 40));

        Assert.Equal("Oslo Berlin Rome", Values(All));
        Assert.Equal("Rome Paris", Values(All with { AsOfMs = 29 }));
        Assert.Equal("Oslo Berlin Rome Paris", Values(All with { History = true }));
    }

    [Fact]
    public void An_update_that_arrives_late_replaces_nothing()
    {
        _world.Post(Say(1, "new", 10, setAt: 2), Say(1, "added", 20), Say(1, "old", 30, setAt: 1));

        Assert.Equal("added new", Values(All));
    }

    [Fact]
    public void Retracting_or_redacting_an_update_brings_back_the_value_before()
    {
        var (second, third) = (Say(1, "b", 20, setAt: 2), Say(1, "c", 30, setAt: 3));
        _world.Post(Say(1, "a", 10), second, third, new Record.Retraction(third.Id, Agent(1), At(40)));
        Assert.Equal(("b", "c"), (Values(All), Values(All with { AsOfMs = 39 })));

        _world.Post(new Record.Redaction(second.Id, At(50)));
        Assert.Equal("a", Values(All));
    }

    [Fact]
    public void Replaced_claims_do_not_count_towards_the_limit_of_a_query()
    {
        _world.Post([Say(2, "other", 1), .. Enumerable.Range(10, 50).Select(ms => Say(1, $"{ms}", ms))]);
        Assert.Null(Ask(All, Few));

        _world.Post([.. Enumerable.Range(100, 50).Select(ms => Say(1, $"{ms}", ms, setAt: ms))]);
        Assert.Equal(("149 other", "120 other"), (Values(All, Few), Values(All with { AsOfMs = 120 }, Few)));
    }

    [Fact]
    public void Recency_reads_only_the_end_of_too_many_claims_and_says_so()
    {
        Record.Claim[] claims = [.. Enumerable.Range(1, 6).Select(ms => Say(1, $"{ms}", ms))];
        _world.Post([.. claims, new Record.Retraction(claims[5].Id, Agent(1), At(9))]);

        Assert.All([Ask(new(), Few)!, Ask(new(), Few)!], answer =>
        {
            Assert.Equal((claims[4].Id, true), (answer.Winner!.Id, answer.IsLatestOnly));
            Assert.DoesNotMatch("candidates|conflict|verdict", Json(answer));
        });
        Assert.Null(Ask(new() { Trust = AgentTrust.Of((Agent(1), 5u)) }, Few));

        _world.Post(new Record.Redaction(claims[0].Id, At(10)));
        Assert.Equal((4, false), (Ask(new(), Few)!.Candidates, Ask(new(), Few)!.IsLatestOnly));
    }

    [Fact]
    public void The_indexes_answer_as_the_whole_history_does_in_any_order_of_arrival()
    {
        for (var seed = 0ul; seed < 300; seed++)
        {
            var random = new Prng(seed);
            var records = History(random);
            using var ordered = Open();
            ordered.Post(records);
            using var shuffled = Open();
            random.Shuffle(records.AsSpan());
            Array.ForEach([.. records.Chunk(7)], some => shuffled.Post(some));
            shuffled.Crash(random, (CrashMode)random.Below(3));
            shuffled.Start();

            using var reader = ordered.Store.Read();
            var history = reader.Candidates(ConceptPath.Of("s"), "p", 100).Claims;
            foreach (var asOf in (long?[])[null, null, random.Below(100), random.Below(100)])
            {
                var (all, recency) = (All with { AsOfMs = asOf, Explain = true }, new LensOptions { AsOfMs = asOf });
                Assert.Equal(Json(Lens.Resolve(history, all)), Json(Ask(all, world: shuffled)!));
                Assert.Equal(Lens.Resolve(history, recency).Winner?.Id, Ask(recency, new() { Candidates = 12 }, shuffled)!.Winner?.Id);
            }
        }
    }

    [Fact]
    public void The_log_never_gets_content_that_is_redacted_already_and_can_be_emptied()
    {
        var (early, late) = (Say(1, "early secret", 1), Say(1, "late secret", 2));
        _world.Post(early, new Record.Redaction(early.Id, At(3)), new Record.Redaction(late.Id, At(3)), late);
        Assert.Contains("early secret", Log());
        Assert.DoesNotContain("late secret", Log());

        _world.Store.EmptyLog();
        _world.Store.EmptyLog();
        _world.Crash(new Prng(1), default);
        _world.Start();

        Assert.DoesNotContain("secret", Log());
        Assert.Equal(new StoreCounts(0, 4, 2), _world.Store.Counts);
    }

    private static Record[] History(Prng random) =>
    [
        .. Enumerable.Range(0, 30).SelectMany(i =>
        {
            var agent = 1 + random.Below(3);
            var claim = Say(agent, $"{i}", random.Below(100), random.Chance(0.4) ? random.Below(8) : null);
            return (Record[])[claim, random.Below(10) switch
            {
                0 => new Record.Retraction(claim.Id, Agent(agent), At(random.Below(100))),
                1 => new Record.Redaction(claim.Id, At(100)),
                _ => claim with { Ingested = At(random.Below(100), node: 2) },
            }];
        }),
    ];

    private static Record.Claim Say(int agent, string value, long ms, long? setAt = null)
    {
        var body = AssertionCodec.Encode(new Assertion
        {
            Subject = ConceptPath.Of("s"),
            Predicate = "p",
            Object = ClaimObject.Text(value),
            ConfidencePpm = Ppm.One,
            Agent = Agent(agent),
            SetAtMicros = setAt,
        });
        return new(AssertionCodec.IdOf(body), At(ms), body);
    }

    private static string Json(LensAnswer answer) => Encoding.UTF8.GetString(answer.ToJson());

    private string Log() => string.Concat(_world.Disk.List(LogDirectory).Select(name =>
    {
        using var file = _world.Disk.Open($"{LogDirectory}/{name}", create: false);
        var bytes = new byte[file.Length];
        file.Read(0, bytes);
        return Encoding.Latin1.GetString(bytes);
    }));

    private string Values(LensOptions options, EngineLimits? limits = null) =>
        string.Join(' ', Ask(options, limits)!.Claims.Select(claim => claim.Object));

    private LensAnswer? Ask(LensOptions options, EngineLimits? limits = null, StoreWorld? world = null)
    {
        using var reader = (world ?? _world).Store.Read();
        var wanted = new PageRequest(null, 10) { Limits = limits ?? EngineLimits.Default };
        Assert.Null(AssertionEngine.Ask(reader, KeySelection.Under(""), options, wanted, out var page));
        return Assert.Single(page.Answers).Answer;
    }
}
