using System.Text;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Storage;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Store;

public sealed class ContestedIndexTests
{
    private static readonly string[] Subjects =
        ["a", "a/b", "a-b", "a/b/c/d", "a/b/c/d/e", "a/b/c/d/f/g", "x://a", "x://a/b"];
    private static readonly string[] Prefixes = ["", "a/", "x://", "a/b/c", "a/b/c/d/", "a/b/c/d/f", "b", .. Subjects];

    /// <summary>With many other claims, the index looks up the changed keys. With few, it scans.</summary>
    [Theory]
    [InlineData(0, 40)]
    [InlineData(2500, 4)]
    public void It_lists_what_a_scan_finds_through_retractions_redactions_and_crashes(int others, int seeds)
    {
        for (var seed = 0; seed < seeds; seed++)
        {
            using var world = Open();
            var (random, known, listed) = (new Prng((ulong)seed), new List<Record.Claim>(), 0);
            world.Post([.. Enumerable.Range(0, others).Select(i => Claim($"z/{i}", "p", "v", 1))]);
            for (var turn = 1; turn <= 150; turn++)
            {
                world.Post(Next(random, known, turn));
                if (random.Chance(0.5))
                {
                    world.Store.Contested.Step(world.Store.Counts.Claims);
                }

                if (random.Chance(0.03))
                {
                    world.Crash(random, CrashMode.LoseAll);
                    world.Start();
                }

                listed += turn % 15 == 0 ? Compare(world) : 0;
            }

            Assert.NotEqual(0, listed);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_redacted_subject_leaves_the_store(bool isIndexed)
    {
        using var world = Open();
        Record.Claim[] claims = [Claim("secret", "p", "1", 1), Claim("secret", "p", "2", 1)];
        world.Post(claims);
        Assert.True(!isIndexed || Compare(world) > 0);

        world.Post([.. claims.Select(claim => new Record.Redaction(claim.Id, At(2)))]);
        Assert.True(!isIndexed || Compare(world) == 0);

        using var cursor = world.Ordered.Scan([], []);
        while (cursor.MoveNext())
        {
            Assert.DoesNotContain("secret", Encoding.Latin1.GetString([.. cursor.Key, .. cursor.Value]));
            Assert.True(isIndexed || cursor.Key[0] < ContestedKeys.Progress);
        }
    }

    [Fact]
    public void After_an_upgrade_it_also_lists_what_only_normalized_values_contest()
    {
        using var world = Open();
        var rivals = new[] { "oslo", "Oslo", "OSLO" }.Select(value => Claim("a", "p", value, 1));
        var most = Enumerable.Range(0, 17).Select(i => Claim("a", "p", "Rome", 1, Claim("b", "p", $"{i}", 1).Id));
        world.Post([.. rivals, .. most]);
        Assert.Equal((0, 0), (Compare(world), Latent()));

        world.Store.Contested.MayListLatent = () => true;

        Assert.Equal((0, 1), (Compare(world), Latent()));

        int Latent()
        {
            using var reader = world.Store.Read();
            return ContestedIndex.Places(reader, KeySelection.Under(""), default, withLatent: true, default).Count();
        }
    }

    private static Record Next(Prng random, List<Record.Claim> known, int turn)
    {
        if (known.Count == 0 || random.Chance(0.65))
        {
            known.Add(Claim(Subjects[random.Below(Subjects.Length)], $"p{random.Below(2)}", $"{random.Below(3)}", turn,
                [.. known.TakeLast(1).Select(claim => claim.Id)]));
            return known[^1];
        }

        var claim = known[random.Below(known.Count)];
        return random.Below(4) switch
        {
            0 => new Record.Retraction(claim.Id, AgentKey.Administrator, At(turn)),
            1 => new Record.LifecycleEvent(
                claim.Id, random.Chance(0.5) ? Lifecycle.Rejected : Lifecycle.Approved, At(turn), Agent(1)),
            2 => new Record.Redaction(claim.Id, At(turn)),
            _ => claim with { Body = default }, // as a peer that knows of a redaction sends it
        };
    }

    private static int Compare(StoreWorld world)
    {
        while (world.Store.Contested.Through < world.Store.LastArrival)
        {
            world.Store.Contested.Step(world.Store.Counts.Claims);
        }

        using var reader = world.Store.Read();
        var contested = (
            from key in reader.Keys(KeySelection.Under(""), null, new(100_000, 100_000)).Keys
            let answer = Lens.Resolve(key.Claims, new())
            where answer.Verdict == Verdict.Contested
            orderby answer.ConflictPpm descending
            select (key.Key, answer.ConflictPpm)).ToList();
        Assert.All(Prefixes, prefix => Assert.Equal(
            contested.Where(each => each.Key.Subject.IsUnder(Encoding.UTF8.GetBytes(prefix))),
            from place in ContestedIndex.Places(reader, KeySelection.Under(prefix), default, false, default)
            select (ContestedKeys.KeyOf(place.AsSpan(ContestedKeys.RankSize)), ContestedKeys.ConflictOf(place))));
        return contested.Count;
    }
}
