using System.Text;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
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
    public void It_lists_what_a_scan_finds_through_retractions_redactions_expiry_and_crashes(int others, int seeds)
    {
        for (var seed = 0; seed < seeds; seed++)
        {
            using var world = Open();
            var (random, known, listed) = (new Prng((ulong)seed), new List<Record.Claim>(), 0);
            world.Post([.. Enumerable.Range(0, others).Select(i => Claim($"z/{i}", "p", "v", 1))]);
            for (var turn = 1; turn <= 150; turn++)
            {
                var nowMs = turn;
                world.Store.Contested.NowMs = () => nowMs;
                world.Post(Next(random, known, turn));
                if (random.Chance(0.5))
                {
                    world.Store.Contested.Step(world.Store.Counts.Claims);
                }

                if (random.Chance(0.03))
                {
                    world.Crash(random, CrashMode.LoseAll);
                    world.Start();
                    world.Store.Contested.NowMs = () => nowMs;
                }

                listed += turn % 15 == 0 ? Compare(world) : 0;
            }

            Assert.NotEqual(0, listed);
        }
    }

    /// <summary>A step reads 1000 of these keys. Its place is a claim, which an erasure can remove.</summary>
    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 6)]
    public void A_scan_goes_on_where_it_was_after_a_restart(bool isErased, int stepsLeft)
    {
        using var world = Open();
        Record.Claim[] claims = [.. Enumerable.Range(0, 11_000).Select(i => Claim($"z/{i / 2:d4}", "p", $"{i}", i))];
        world.Post(claims);
        for (var step = 0; step < 3; step++)
        {
            world.Store.Contested.Step(claims.Length);
        }

        var scanned = world.Store.LastArrival;
        world.Post(Claim("a", "p", "1", 1), Claim("a", "p", "2", 1));
        world.Post([.. claims[5998..6000].Where(_ => isErased).Select(claim => new Record.Redaction(claim.Id, At(2)))]);
        world.Store.Close();
        world.Start();

        var steps = 0;
        for (; world.Store.Contested.Through < scanned; steps++)
        {
            world.Store.Contested.Step(claims.Length);
        }

        Assert.InRange(steps, stepsLeft, stepsLeft + 1);
        Assert.Equal(isErased ? 5500 : 5501, Compare(world));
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
    public void It_also_lists_what_only_normalized_values_contest()
    {
        using var world = Open();
        var rivals = new[] { "oslo", "Oslo", "OSLO" }.Select(value => Claim("a", "p", value, 1));
        var most = Enumerable.Range(0, 17).Select(i => Claim("a", "p", "Rome", 1, Claim("b", "p", $"{i}", 1).Id));
        world.Post([.. rivals, .. most]);

        Assert.Equal((0, 1), (Compare(world), Latent()));

        int Latent()
        {
            using var reader = world.Store.Read();
            return ContestedIndex.Places(reader, KeySelection.Under(""), default, withLatent: true, default).Count();
        }
    }

    [Fact]
    public void It_follows_the_clock_in_both_directions_without_a_write()
    {
        using var world = Open();
        world.Post(Claim("a", "p", "1", 1), Dated(Claim("a", "p", "2", 1), 1_000_000, 2_000_000));

        long[] times = [999_999, 1_000_000, 2_000_000, 1_500_000, 0, 1_999_999];
        Assert.Equal([0, 1, 0, 1, 0, 1], times.Select(ms =>
        {
            world.Store.Contested.NowMs = () => ms;
            return Compare(world);
        }));
    }

    [Fact]
    public void It_ranks_all_keys_again_after_an_earlier_release_has_run()
    {
        using var world = Open();
        world.Post(Claim("a", "p", "1", 1), Claim("a", "p", "2", 1));
        Assert.Equal(1, Compare(world));
        var (earlier, progress) = (new OrderedBatch(), new ByteWriter());
        progress.UInt64(world.Store.LastArrival);
        earlier.Put([ContestedKeys.Progress], [.. progress.Written, 1]);
        earlier.Delete([ContestedKeys.Ranks, .. "a\0p"u8]);
        earlier.Delete([ContestedKeys.Lists, 0, .. ContestedKeys.RankOf(Ppm.One), .. "a\0p"u8]);
        world.Ordered.Write(earlier);

        world.Store.Close();
        world.Start();

        Assert.Equal(1, Compare(world));
    }

    private static Record.Claim Dated(Record.Claim claim, long? fromMs, long? toMs)
    {
        Assert.Null(AssertionCodec.TryDecode(claim.Body, out var stated));
        var body = AssertionCodec.Encode(stated! with { ValidFromMs = fromMs, ValidToMs = toMs });
        return new(AssertionCodec.IdOf(body), claim.Ingested, body);
    }

    private static Record Next(Prng random, List<Record.Claim> known, int turn)
    {
        if (known.Count == 0 || random.Chance(0.65))
        {
            known.Add(Claim(Subjects[random.Below(Subjects.Length)], $"p{random.Below(2)}", $"{random.Below(3)}", turn,
                [.. known.TakeLast(1).Select(claim => claim.Id)]));
            known[^1] = random.Chance(0.5) ? known[^1] : Dated(known[^1], random.Below(80), 80 + random.Below(80));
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
        var nowMs = world.Store.Contested.NowMs();
        while (!world.Store.Contested.Reflects(world.Store.LastArrival, nowMs))
        {
            world.Store.Contested.Step(world.Store.Counts.Claims);
        }

        using var reader = world.Store.Read();
        var contested = (
            from key in reader.Keys(KeySelection.Under(""), null, new(100_000, 100_000)).Keys
            let answer = Lens.Resolve(key.Claims, LensOptions.SkepticAt(nowMs))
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
