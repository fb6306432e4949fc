using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Model;

/// <summary>The bytes of a batch cross the network: what comes from there is stored as it was sent, or refused.</summary>
public class PointBatchTests
{
    [Fact]
    public void A_batch_of_another_node_is_stored_as_it_was_sent_whatever_that_node_refused()
    {
        using var sender = SeriesWorld.Open();
        using var receiver = SeriesWorld.Open();
        sender.Write("m v=text 1");
        var batch = sender.Batch("m v=1.5 10", "m,host=a i=2i,u=3u,b=true,s=text 10", "n,host=a,zone=b s=x,s=yy 30");
        Assert.Equal(1, Assert.IsType<WriteResult.Stored>(sender.Store.Stage(SeriesWorld.Database, "", batch, default)).Refused);

        var loaded = new PointBatch();
        Assert.True(loaded.TryLoad(batch.Bytes));
        Assert.Equal((3, false), (loaded.Count, loaded.HasRoom));
        Assert.Equal(3, Assert.IsType<WriteResult.Stored>(receiver.Store.Merge(SeriesWorld.Database, "", loaded, 1)).Written);
        receiver.Store.Commit();
        Assert.Equal((": 10=1.5", "host=a: 10=text", "host=a,zone=b: 30=yy"), (receiver.Read("m", "v"), receiver.Read("m", "s"), receiver.Read("n", "s")));
        loaded.Clear();
        Assert.True(loaded.HasRoom);
    }

    [Fact]
    public void A_series_has_one_key_so_tags_in_another_order_are_refused()
    {
        using var world = SeriesWorld.Open();
        var bytes = world.Batch("m,a=1,b=2 v=1 1").Bytes.ToArray();
        var batch = new PointBatch();
        Assert.True(batch.TryLoad(bytes));
        var (first, second) = (bytes.AsSpan().IndexOf((byte)'a'), bytes.AsSpan().IndexOf((byte)'b'));
        (bytes[first], bytes[second]) = (bytes[second], bytes[first]);
        Assert.False(batch.TryLoad(bytes));
        Assert.Equal(0, batch.Count);
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Any_bytes_are_refused_or_safe_to_store() => Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
    {
        var random = new Prng(seed);
        using var world = SeriesWorld.Open();
        var history = new SeriesHistory(random, span: 50);
        var (batch, taken) = (new PointBatch(), 0);
        for (var i = 0; i < 200; i++)
        {
            if (history.Next(5) is Operation.Write write && batch.TryLoad(Damage(random, world.Batch(write.Points).Bytes.ToArray())))
            {
                taken++;
                Assert.IsType<WriteResult.Stored>(world.Store.Merge(SeriesWorld.Database, "", batch, (ulong)i));
                world.Store.Commit();
            }
        }

        Assert.True(taken > 0, "all were refused");
        Read();
        world.Restart();
        world.Seal();
        Read();

        void Read()
        {
            using var reader = world.Store.Read();
            SeriesWorld.Show(reader);
        }
    }).Check(Seeded.Config.WithMaxTest(Soak.Times(50, 5000)));

    /// <summary>A few bits, a length, the end, or a part of the bytes once more.</summary>
    private static byte[] Damage(Prng random, byte[] bytes)
    {
        for (var times = random.Below(3); times > 0 && bytes.Length > 8; times--)
        {
            var at = random.Below(bytes.Length - 4);
            switch (random.Below(5))
            {
                case 0:
                    bytes = bytes[..at];
                    break;
                case 1:
                    bytes = [.. bytes[..at], .. bytes[random.Below(bytes.Length)..]];
                    break;
                case 2:
                    BitConverter.TryWriteBytes(bytes.AsSpan(at), random.Chance(0.5) ? random.Below(20) : (int)random.Next());
                    break;
                default:
                    bytes[at] ^= (byte)(1 << random.Below(8));
                    break;
            }
        }

        return bytes;
    }
}
