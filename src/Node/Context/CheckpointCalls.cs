using System.Collections.Concurrent;
using Google.Protobuf;
using Trefoil.Node.Context.Messages;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.Wire.Grpc;

namespace Trefoil.Node.Context;

/// <summary>Serves <c>checkpoints.proto</c> for both data models.</summary>
internal sealed class CheckpointCalls(NodeContext node)
{
    /// <summary>Anti-entropy repair copies a smaller store within seconds.</summary>
    public const int LeastBytes = 32 << 20;

    public const int PartBytes = 1 << 20;

    private const string Service = "trefoil.checkpoints.v1.Checkpoints";

    public static readonly RpcMethod<CheckpointRequest, Checkpoint> Take = new(Service, "Take", RpcRight.Peer);
    public static readonly RpcMethod<PartRequest, FilePart> Read = new(Service, "Read", RpcRight.Peer);

    private static readonly GrpcStatus Refused =
        new(GrpcCode.Unavailable, "its store is closed, damaged or short of room");

    private static readonly GrpcStatus Gone =
        new(GrpcCode.Unavailable, "an erasure, a restart or a full disk has ended it");

    private readonly ConcurrentDictionary<uint, Source> _models = [];

    public IReadOnlyList<RpcHandler> Handlers => [RpcHandler.Unary(Take, TakeAsync), RpcHandler.Unary(Read, ReadAsync)];

    /// <summary>Offers a model's store, until the result is disposed. That must precede the store's end.</summary>
    /// <param name="model">The data model.</param>
    /// <param name="store">Its store.</param>
    /// <param name="clock">Its hybrid clock.</param>
    /// <param name="whenWhole">Completes after it has run an action at a moment when the store needs no WAL.</param>
    public StoreCheckpoint Open(
        RangeKind model, IOrderedStore store, Func<HybridTime> clock, Func<Action, Task> whenWhole)
    {
        var checkpoint = new StoreCheckpoint((RocksStore)store, node.Status.Room.Disk, node.Time);
        node.Stops.Push(Shutdown.Step(checkpoint.Dispose));
        _models[(uint)model] = new(checkpoint, clock, whenWhole);
        return checkpoint;
    }

    private async Task<RpcAnswer<Checkpoint>> TakeAsync(CheckpointRequest request, CancellationToken ended)
    {
        var isSound = !node.Status.Damage.Any && !node.Status.Clock.StoresAhead.Any();
        if (request.Node != $"{node.Cluster.Self}" || !isSound || !_models.TryGetValue(request.Model, out var source))
        {
            return Refused;
        }

        if (source.Checkpoint.Bytes < LeastBytes)
        {
            return new Checkpoint();
        }

        CheckpointFiles? files = null;
        await source.WhenWhole(() => files = source.Checkpoint.Take()).WaitAsync(ended);
        return files is null ? Refused : new Checkpoint
        {
            Id = files.Id,
            Clock = source.Clock().Packed,
            Lengths = { files.Lengths.ToDictionary() },
        };
    }

    private Task<RpcAnswer<FilePart>> ReadAsync(PartRequest request, CancellationToken ended) =>
        DedicatedThreads.Background.ComputeAsync(() => ReadPart(request));

    private RpcAnswer<FilePart> ReadPart(PartRequest request)
    {
        if (!_models.TryGetValue(request.Model, out var source))
        {
            return Refused;
        }

        var part = GC.AllocateUninitializedArray<byte>(PartBytes);
        try
        {
            return source.Checkpoint.Read(request.Id, request.Name, request.Offset, part) is { } length
                ? new FilePart { Content = UnsafeByteOperations.UnsafeWrap(part.AsMemory(0, length)) }
                : Gone;
        }
        catch (IOException error)
        {
            return new GrpcStatus(GrpcCode.Unavailable, error.Message);
        }
    }

    private sealed record Source(StoreCheckpoint Checkpoint, Func<HybridTime> Clock, Func<Action, Task> WhenWhole);
}
