using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Sync;

/// <summary>One store takes from another what it lacks. Counts the calls and bytes between them, and the
/// syncs.</summary>
internal sealed class StoreSession(SeriesWorld here, SeriesWorld there)
{
    private readonly ShardSession _session = new(
        Enumerable.Range(0, here.Store.Placement!.ShardCount).ToHashSet(), SyncSide.Remote, ulong.MaxValue, new());

    public ShardReport Report => _session.Report;

    public int Calls { get; private set; }

    public int Syncs { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>A store with one database.</summary>
    public static SeriesWorld Open(ShardPlacement placement, TimeSeriesOptions options)
    {
        var world = new SeriesWorld { Options = options with { Placement = placement } };
        world.Start();
        world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
        return world;
    }

    /// <summary>The digests of all windows. They cover each value with its version.</summary>
    public static string Digests(SeriesWorld world) =>
        string.Join('\n', Enumerable.Range(0, world.Store.Placement!.ShardCount).Select(shard =>
        {
            using var reader = world.Store.ReadShard(shard);
            var read = reader.DigestTimes(TimeSeriesStore.WindowBits, long.MinValue, long.MaxValue, ulong.MaxValue);
            Assert.Equal(read, world.Digest(shard));
            return string.Join(' ', read);
        }));

    /// <summary>Runs to the end, which must come within so many calls.</summary>
    public StoreSession Finish(int maxCalls = int.MaxValue)
    {
        while (Step())
        {
            Assert.InRange(Calls, 0, maxCalls);
        }

        Assert.Null(Report.Failure);
        return this;
    }

    /// <summary>False if the session is over.</summary>
    public bool Step()
    {
        if (_session.Next() is not { } step)
        {
            return false;
        }

        _session.Handle(step switch
        {
            { Request: ShardRequest.StorePoints store } => new ShardAnswer.Stored(store.Points.Sum(Store)),
            { Side: SyncSide.Local } => Answer(here, step.Request),
            _ => Call(step.Request),
        });
        return true;
    }

    private static ShardAnswer Answer(SeriesWorld world, ShardRequest request) =>
        new ShardContents(world.Store).Answer(request, CancellationToken.None);

    private ShardAnswer Call(ShardRequest request)
    {
        Calls++;
        return request switch
        {
            ShardRequest.GetDigests digests => ShardMessages.Read(Sent(ShardMessages.Write((ShardAnswer.Digests)Answer(
                there, ShardMessages.Read(Sent(ShardMessages.Write(digests, NodeId.None, "")))!))))!,
            ShardRequest.GetGroups groups => ShardMessages.Read(Sent(ShardMessages.Write((ShardAnswer.Groups)Answer(
                there, ShardMessages.Read(Sent(ShardMessages.Write(groups))))))),
            _ => throw new InvalidOperationException($"{request} is not asked of the other side."),
        };
    }

    private T Sent<T>(T message)
        where T : IMessage
    {
        Assert.InRange(message.CalculateSize(), 0, 4 << 20);
        Bytes += message.CalculateSize();
        return message;
    }

    /// <summary>Returns how many were refused.</summary>
    private int Store(VersionedPoints points)
    {
        var result = here.Store.MergeGroups(points);
        here.Store.Commit();
        Syncs++;
        return Assert.IsType<WriteResult.Stored>(result).Refused;
    }
}
