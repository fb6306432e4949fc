using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.SlotMigration;
using Xunit;

namespace Trefoil.Unit.KeyValue.Slices;

/// <summary>A migration that copies a slot in slices, and reads the log between them.</summary>
public sealed class SlicedMoveTests
{
    private readonly Dictionary<int, ulong> _copied = [];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Writes_during_the_copy_follow_it_although_the_backlog_has_turned_over(ulong seed)
    {
        using var shards = new TwoShards(backlogBytes: 256 << 10);
        var slot = Begin(shards, seed);
        var next = shards.From.LastLsn + 1;
        var slices = 0;
        for (; _copied.Count == 0; slices++)
        {
            var frames = new ByteWriter();
            if (shards.From.CopySlice(shards.Record.Id, BusySlot.Slot, frames) is { } lsn)
            {
                _copied[BusySlot.Slot] = lsn;
            }

            shards.Send(frames);
            shards.Source.Session.Call("SET", "b", new string('b', 20_000));
            slot.Write(3);
            shards.Forward(ref next, _copied);
        }

        Assert.True(slices > 50);
        shards.Next = next;
        shards.Freeze(_copied);
        shards.Source.Session.Call("DEL b");
        var expected = shards.Source.Contents();
        shards.Complete();
        _ = shards.Target.Server.Member.View;
        Assert.Equal(expected, shards.Target.Contents());
    }

    [Fact]
    public void A_slot_that_changes_faster_than_it_is_sent_ends_the_attempt_and_its_reader()
    {
        using var shards = new TwoShards(backlogBytes: 256 << 10);
        var slot = Begin(shards, 1);
        var (next, frames, writes) = (shards.From.LastLsn + 1, new ByteWriter(), 0);
        Assert.Null(shards.From.CopySlice(shards.Record.Id, BusySlot.Slot, frames));
        do
        {
            shards.Source.Session.Call("SET", "a", new string('a', 20_000));
            shards.From.Commit();
        }
        while (++writes < 100 && shards.From.Read(ref next, shards.Record.Ranges, _ => ulong.MaxValue, 1000, frames));

        Assert.InRange(writes, 13, 17);
        shards.From.StopReading(shards.Record.Id);
        Assert.Null(slot.Table.Readers);
    }

    [Theory]
    [InlineData("KEEPTTL")]
    [InlineData("EX 1000")]
    public void A_huge_string_in_one_record_is_logged_in_pieces_at_the_target(string expiry)
    {
        using var shards = new TwoShards(backlogBytes: 4 << 20);
        shards.Source.Session.Call("RPUSH a old");
        shards.Begin(TwoShards.SlotsOf("a"));
        var copied = shards.CopyAll(() => { });
        var before = shards.To.Commit();
        var text = string.Concat(Enumerable.Repeat("1234567", 200_000));
        shards.Source.Session.Call(["SET", "a", text, .. expiry.Split(' ')]);
        shards.Freeze(copied);
        Assert.InRange(shards.To.Commit() - before, 22UL, 24UL);
        var expected = shards.Source.Contents();
        shards.Complete();
        _ = shards.Target.Server.Member.View;
        Assert.Equal(expected, shards.Target.Contents());
    }

    private static BusySlot Begin(TwoShards shards, ulong seed)
    {
        shards.Source.Keys.SliceLimits = BusySlot.Tiny;
        var slot = new BusySlot(shards.Source, new Prng(seed));
        slot.Fill();
        shards.Begin(TwoShards.SlotsOf("a"));
        Assert.True(shards.From.StartReading(shards.Record.Id));
        Assert.Null(shards.To.BeginImport(shards.Record.Ranges, mayHoldKeys: false));
        return slot;
    }
}
