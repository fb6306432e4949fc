using System.Buffers.Binary;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Storage.Files;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Replication.Hints;

/// <summary>What a member missed waits for it on this disk, in order, within limits.</summary>
public sealed class HintStoreTests : IDisposable
{
    private static readonly NodeId Ann = new(0, 1), Bob = new(0, 2);
    private static readonly HintLimits Small = new() { BytesPerTarget = 1000, BatchBytes = 40, SegmentBytes = 300 };

    private readonly MemoryDisk _disk = new();
    private HintStore _hints;

    public HintStoreTests() => _hints = Open(Small);

    public void Dispose() => _hints.Dispose();

    [Fact]
    public void Replaced_hints_leave_the_files_whether_they_are_delivered_under_way_or_waiting()
    {
        Keep(Ann, [.. Enumerable.Range(0, 60)]);
        var delivered = _hints.Next(0)!;
        _hints.Delivered(delivered);
        var underWay = _hints.Next(0)!;

        _hints.Replace(hint => Number(hint) % 2 == 0 ? Bytes(-1) : null);
        _hints.Delivered(underWay);

        var expected = Enumerable.Range(0, 60).Skip(delivered.Hints.Count).Select(n => n % 2 == 0 ? -1 : n).ToList();
        Assert.Equal(8 * expected.Count, _hints.BytesFor(Ann));
        _hints.Dispose();
        _hints = Open(Small);
        Assert.Equal(expected, _hints.OnDisk().Select(Number));
        Assert.Equal(expected, Deliver(Ann));
    }

    [Fact]
    public void Each_member_gets_its_own_hints_in_the_order_they_came()
    {
        Keep(Ann, 1, 2);
        Keep(Bob, 3);
        Keep(Ann, 4);

        Assert.Equal([Ann, Bob], _hints.Targets);
        Assert.Equal([1, 2, 4], Deliver(Ann));
        Assert.Equal([3], Deliver(Bob));
        Assert.Empty(_hints.Targets);
        Assert.Null(_hints.DueMs);
    }

    [Fact]
    public void What_was_committed_is_there_after_a_power_cut_and_what_was_delivered_is_gone()
    {
        Keep(Ann, 1, 2);
        Keep(Bob, 3);
        Deliver(Bob);
        _hints.Add(Ann, Bytes(9), 0);
        _disk.Crash(new Prng(1), CrashMode.LoseAll);
        _hints = Open(Small);

        Assert.Equal([Ann], _hints.Targets);
        Assert.Equal([1, 2], Deliver(Ann));
    }

    [Fact]
    public void Beyond_its_bytes_a_member_gets_no_more_until_it_took_some()
    {
        var kept = 0;
        while (_hints.Add(Ann, Bytes(kept), 0))
        {
            kept++;
        }

        _hints.Commit();
        Assert.Equal((1000 / 8, 1000), (kept, _hints.BytesFor(Ann)));
        Assert.True(_hints.Add(Bob, Bytes(1), 0));

        _hints.Delivered(_hints.Next(0)!);
        Assert.True(_hints.Add(Ann, Bytes(kept), 0));
    }

    [Fact]
    public void Hints_that_are_too_old_make_room()
    {
        Keep(Ann, 1, 2, 3);
        var later = (long)Small.MaxAge.TotalMilliseconds;
        _hints.Add(Ann, Bytes(4), later);
        _hints.Commit();

        Assert.Equal([4], Deliver(Ann, later + 1));
        Assert.Equal(3, _hints.Expired);
    }

    [Fact(Timeout = 60_000)]
    public async Task An_old_hint_behind_a_young_one_waits_after_the_clock_was_set_back()
    {
        var later = (long)Small.MaxAge.TotalMilliseconds + 1;
        _hints.Add(Ann, Bytes(1), later);
        Keep(Ann, 2);
        _hints.Dispose();
        _hints = Open(Small);

        Assert.Equal([1, 2], await Task.Run(() => Deliver(Ann, later), TestContext.Current.CancellationToken));
    }

    [Fact]
    public void A_member_that_takes_nothing_is_tried_after_pauses_that_double_and_at_once_when_it_returns()
    {
        Keep(Ann, 1);
        var now = 0L;
        var pauses = new List<double>();
        for (var i = 0; i < 10; i++)
        {
            _hints.Failed(_hints.Next(now)!, now);
            Assert.Null(_hints.Next(now));
            pauses.Add(_hints.DueMs!.Value - now);
            now = _hints.DueMs.Value;
        }

        Assert.All(pauses.Index(), pause => Assert.InRange(pause.Item, 0.75 * Expected(pause.Index) - 1, Expected(pause.Index)));
        _hints.Failed(_hints.Next(now)!, now);
        _hints.Returned(Ann);
        Assert.Equal([1], Deliver(Ann, now));

        static double Expected(int failures) => Math.Min(30_000, 250 * Math.Pow(2, failures));
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Nothing_is_lost_or_overtaken_through_failures_and_crashes() => Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
    {
        var random = new Prng(seed);
        var disk = new MemoryDisk();
        var hints = Open(Small, disk);
        var (committed, waiting, got, next) = (new List<int>(), new List<int>(), new List<int>(), 0);
        for (var i = 0; i < 150; i++)
        {
            switch (random.Below(8))
            {
                case < 4 when hints.Add(Ann, Bytes(next), 0):
                    waiting.Add(next++);
                    break;
                case 4:
                    hints.Commit();
                    committed.AddRange(waiting);
                    waiting.Clear();
                    break;
                case 5 when hints.Next(0) is { } batch:
                    got.AddRange(batch.Hints.Select(Number));
                    hints.Delivered(batch);
                    break;
                case 6 when hints.Next(0) is { } batch:
                    hints.Failed(batch, 0);
                    hints.Returned(Ann);
                    break;
                case 7 when random.Chance(0.3):
                    hints.Dispose();
                    disk.Crash(random, CrashMode.LoseAll);
                    hints = Open(Small, disk);
                    waiting.Clear();
                    break;
            }
        }

        while (hints.Next(0) is { } batch)
        {
            got.AddRange(batch.Hints.Select(Number));
            hints.Delivered(batch);
        }

        hints.Dispose();

        // After a crash some come again; the first time each comes in its turn.
        Assert.Equal(committed, got.Distinct().Where(committed.Contains));
        return true;
    }).Check(Seeded.Config.WithMaxTest(Soak.Times(100, 5000)));

    private static HintStore Open(HintLimits limits, MemoryDisk disk) => HintStore.Open(
        disk, "wal/hints", limits, () => true, new Prng(1)) switch
    {
        HintOpenResult.Opened(var store) => store,
        var refused => throw new InvalidOperationException(refused.ToString()),
    };

    private static byte[] Bytes(int number)
    {
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, number);
        return bytes;
    }

    private static int Number(ReadOnlyMemory<byte> hint) => BinaryPrimitives.ReadInt32LittleEndian(hint.Span);

    private HintStore Open(HintLimits limits) => Open(limits, _disk);

    private void Keep(NodeId target, params int[] numbers)
    {
        foreach (var number in numbers)
        {
            Assert.True(_hints.Add(target, Bytes(number), 0));
        }

        _hints.Commit();
    }

    private List<int> Deliver(NodeId target, long nowMs = 0)
    {
        var (got, others) = (new List<int>(), new List<HintBatch>());
        while (_hints.Next(nowMs) is { } batch)
        {
            if (batch.Target != target)
            {
                others.Add(batch);
                continue;
            }

            got.AddRange(batch.Hints.Select(Number));
            _hints.Delivered(batch);
        }

        others.ForEach(batch => _hints.Failed(batch, nowMs));
        others.ForEach(batch => _hints.Returned(batch.Target));
        return got;
    }
}
