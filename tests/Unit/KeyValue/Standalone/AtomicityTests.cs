using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Xunit;
using static Trefoil.Unit.KeyValue.Standalone.StandaloneCopies;

namespace Trefoil.Unit.KeyValue.Standalone;

/// <summary>What spans slots is whole in the log, on replicas and in snapshots.</summary>
public sealed class AtomicityTests
{
    [Theory]
    [InlineData("MSET a 1 b 2 c 3")]
    [InlineData("DEL s l")]
    [InlineData("RENAME l other")]
    [InlineData("MOVE l 4")]
    [InlineData("LMOVE l other LEFT LEFT")]
    [InlineData("FLUSHDB")]
    [InlineData("SWAPDB 0 1")]
    [InlineData("MULTI; SET a 1; PING; SELECT 3; SET a 2; FLUSHALL; SWAPDB 3 4; SET b 3; EXEC")]
    public void It_is_one_record_and_its_reply_waits_for_it(string commands)
    {
        using var primary = Primary(new MemoryDisk());
        primary.Session.Run("SET s 1; RPUSH l a b");
        var before = primary.Log.LastLsn;

        primary.Session.Run(commands);

        var client = primary.Session.Client;
        Assert.Equal((before + 1, before + 1, before + 1), (primary.Log.LastLsn, client.NeededLsn, client.WrittenLsn));
    }

    [Theory]
    [InlineData("SET s 2", "MGET absent s")]
    [InlineData("SET s 2", "MULTI; GET absent; GET s; EXEC")]
    [InlineData("SET t 2", "MULTI; GET absent; DBSIZE; EXEC")]
    [InlineData("SWAPDB 0 1", "GET s")]
    public void A_read_waits_for_the_newest_record_that_it_saw(string write, string read)
    {
        using var primary = Primary(new MemoryDisk());
        using var reader = primary.Session.Another();
        primary.Session.Run($"SET s 1; {write}");

        reader.Run(read);

        Assert.Equal(primary.Log.LastLsn, reader.Client.NeededLsn);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Replicas_restarts_and_snapshots_in_between_give_the_same_databases(ulong seed)
    {
        var (random, disk) = (new Prng(seed), new MemoryDisk());
        using var primary = Primary(disk);
        using var replica = Copy.Open(new MemoryDisk(), cluster: StandaloneCluster.OfOne());
        var pipe = new Pipe(random);
        for (var round = 0; round < 4; round++)
        {
            // Slots of different LSNs, with records between them that the log then repeats.
            Snapshot(primary, disk, isOfOneLsn: false, () => _ = random.Below(100) == 0 && Change(primary, random));
            pipe.CatchUp(primary, replica);
            primary.Log.WaitUntilDurable();
            using var restarted = Copy.Open(disk.Clone(), cluster: StandaloneCluster.OfOne());

            Assert.Equal(Contents(primary), Contents(replica));
            Assert.Equal(Contents(primary), Contents(restarted));
        }

        Assert.True(primary.Keys.WasSwapped && primary.Keys.Count > primary.Keys.CountsOf(0).Keys);
    }

    [Fact]
    public void A_saved_snapshot_is_of_one_instant()
    {
        var (random, disk) = (new Prng(3), new MemoryDisk());
        using var primary = Primary(new MemoryDisk());
        Assert.All(Enumerable.Range(0, 300), _ => Change(primary, random));
        var before = Contents(primary);

        Snapshot(primary, disk, isOfOneLsn: true, () => _ = random.Below(50) == 0 && Change(primary, random));

        using var loaded = Copy.Open(disk, appendOnly: false, cluster: StandaloneCluster.OfOne());
        Assert.NotEqual(before, Contents(primary));
        Assert.Equal(before, Contents(loaded));
    }

    [Fact]
    public void A_malformed_part_is_refused()
    {
        byte[][] records =
        [
            [0xfc, 0xff], [0xfc, 0xff, 9, 1], [0xfc, 0xff, 2, 0xff, 0xff], [0xfc, 0xff, 2, 0xfc, 0xff],
            [0xfa, 0xff], [0xfa, 0xff, 2, 0xff, 0xff], Move(0xfc, to: 2), Move(0xfa, to: 1), Move(0xfa, to: -1),
            Move(0xfa, to: Tables.Catalog), Move(0xfa, to: Tables.Count),
        ];
        Assert.All(records, record => Assert.True(RecordParts.Spans(record) && !new Keyspace().Apply(1, record)));

        static byte[] Move(byte form, int to)
        {
            var part = new EffectWriter();
            new KeyMove(1, "a"u8, to, "b"u8).Write(part);
            return [form, 0xff, (byte)part.Length, .. part.Written];
        }
    }
}
