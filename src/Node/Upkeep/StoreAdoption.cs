using System.Runtime.CompilerServices;
using Google.Protobuf;
using Trefoil.ControlPlane;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Context.Messages;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Upkeep;

/// <summary>Copies a peer's files before a model starts, if this node has no store and is to own all ranges.</summary>
/// <remarks>
/// The node then is like a former owner with an old directory: it serves nothing until repair has compared its ranges.
/// So after any failure the copy is simply dropped, and repair fills an empty store instead.
/// </remarks>
internal sealed class StoreAdoption(NodeContext node, PeerConditions peers, ModelStore store) : IDisposable
{
    private const int Rounds = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500), AnswerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A peer flushes its memtable before it makes a checkpoint.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    private readonly RangeKind _kind = store.Kind!.Value;
    private readonly IncomingStore _incoming = new(node.Config.DataDir, $"db/{store.Folder}", $"wal/{store.Folder}");
    private volatile HashSet<NodeId> _answering = [];

    /// <summary>
    /// A node that had a store before keeps its id, and clients may have positions in that store's feed.
    /// </summary>
    private bool IsNew => _incoming.IsVacant && !store.HadStore(node.Config.DataDir)
        && !node.Cluster.Topology.MapOf(_kind).Ranges.Any(range => range.IsServedBy(node.Cluster.Self));

    /// <summary>Deletes what an earlier process has left of a checkpoint or a copy, and then makes the copy.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        StoreCheckpoint.Clean(store.DirectoryIn(node.Config.DataDir));
        _incoming.Discard();
        node.Cluster.TopologyChanged += Announce;
        for (var round = 0; round < Rounds && IsOn(_kind) && IsNew && node.Level >= FeatureLevel.Checkpoints; round++)
        {
            await Task.Delay(Pause * round, node.Time, cancellation);
            if (await SourcesAsync(cancellation) is not { } sources
                || (sources.Count > 0 && await TryCopyAsync(sources[round % sources.Count], cancellation)))
            {
                return;
            }
        }
    }

    public void Dispose()
    {
        node.Cluster.TopologyChanged -= Announce;
        _incoming.Dispose();
    }

    private bool IsOn(RangeKind kind) =>
        (kind == RangeKind.Assertions ? node.Config.Assertions : node.Config.TimeSeries) != false;

    /// <summary>
    /// Asks for the ranges of the models that are yet to start, so that the cluster reports their missing copies.
    /// </summary>
    /// <remarks>
    /// This node then counts as one that is away. So it waits until the others are a majority without it.
    /// </remarks>
    private void Announce()
    {
        RangeKind[] kinds = _kind == RangeKind.Assertions ? [_kind, RangeKind.TimeSeries] : [_kind];
        foreach (var kind in kinds.Where(IsOn))
        {
            var keepers = node.Cluster.Topology.Machines.Where(each => each.Keeps(kind)).ToList();
            if (keepers.Count > 1 && keepers.TrueForAll(each => _answering.Contains(each.Id)))
            {
                node.Kind.Tell(new ControlInput.KeepsRanges(kind, Keeps: true));
            }
        }
    }

    /// <summary>The members that serve all ranges, and answer. They do not until they know of this node.</summary>
    /// <returns>Null if none serves all, or if so many answer that this node will not get all ranges.</returns>
    private async Task<List<NodeRecord>?> SourcesAsync(CancellationToken cancellation)
    {
        var topology = node.Cluster.Topology;
        var map = topology.MapOf(_kind);
        var keepers = topology.Machines.Where(each => each.Keeps(_kind) && each.Id != node.Cluster.Self).ToList();
        var whole = keepers.FindAll(each => map.Count > 0 && map.Ranges.All(range => range.IsServedBy(each.Id)));
        if (whole.Count == 0)
        {
            return null;
        }

        var answers = await Task.WhenAll(keepers.Select(each => peers.AskAsync(each, AnswerTimeout, cancellation)));
        var answering = keepers.Where((_, index) => answers[index] is not null).ToList();
        _answering = [.. answering.Select(each => each.Id)];
        Announce();
        var staying = answering.Count(each => !topology.IsDraining(each.Id));
        return staying < RangeSettings.Of(topology, _kind).WantedOwners ? [.. whole.Intersect(answering)] : null;
    }

    /// <summary>False if another attempt may succeed.</summary>
    private async Task<bool> TryCopyAsync(NodeRecord source, CancellationToken cancellation)
    {
        var began = node.Time.GetTimestamp();
        try
        {
            var request = new CheckpointRequest { Node = $"{source.Id}", Model = (uint)_kind };
            var checkpoint = await CallAsync(source, CheckpointCalls.Take, request, cancellation);
            if (checkpoint.Lengths.Count > 0)
            {
                await DedicatedThreads.Background.RunAsync(() => CopyAsync(source, checkpoint, cancellation));
                var tookMs = (long)node.Time.GetElapsedTime(began).TotalMilliseconds;
                NodeLog.StoreAdopted(node.Log, store.Name, NameOf(source), checkpoint.Lengths.Values.Sum(), tookMs);
            }

            return true;
        }
        catch (IOException error) when (!Directory.Exists(store.DirectoryIn(node.Config.DataDir)))
        {
            NodeLog.StoreNotAdopted(node.Log, store.Name, NameOf(source), error.Message.ReplaceLineEndings(" "));
            return false;
        }
        finally
        {
            node.Status.Opening = null;
            _incoming.Discard();
        }
    }

    private async Task CopyAsync(NodeRecord source, Checkpoint checkpoint, CancellationToken cancellation)
    {
        var (total, done, began) = (checkpoint.Lengths.Values.Sum(), 0L, node.Time.GetTimestamp());
        var step = $"copying the files of {NameOf(source)}";
        NodeLog.StoreAdopting(node.Log, store.Name, NameOf(source), total);
        foreach (var (name, length) in checkpoint.Lengths)
        {
            _incoming.Begin(name);
            await foreach (var part in PartsAsync(source, checkpoint, name, length, cancellation))
            {
                if (node.Status.Room.Disk.Spare < total - done)
                {
                    throw new IOException("this node's disk has too little room");
                }

                _incoming.Append(part.Span);
                done += part.Length;
                var perSecond = (long)(done / node.Time.GetElapsedTime(began).TotalSeconds);
                node.Status.Opening = new(store.Name, step, done, total, perSecond, null);
            }
        }

        _incoming.Prepare(store.Options(ResourceLimits.Rocks), HybridTime.Unpack(checkpoint.Clock, source.Id));
        _incoming.Adopt();
    }

    /// <summary>Asks for the next part before it returns one, so that the network and the disk work at once.</summary>
    private async IAsyncEnumerable<ReadOnlyMemory<byte>> PartsAsync(
        NodeRecord source, Checkpoint checkpoint, string name, long length,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var offset = 0L;
        for (var next = Ask(); next is not null;)
        {
            var part = (await next).Content.Memory;
            offset += part.IsEmpty ? throw new IOException($"'{name}' is shorter than announced") : part.Length;
            next = Ask();
            yield return part;
        }

        Task<FilePart>? Ask() => offset >= length ? null : CallAsync(
            source, CheckpointCalls.Read,
            new() { Model = (uint)_kind, Id = checkpoint.Id, Name = name, Offset = offset }, cancellation);
    }

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        NodeRecord source, RpcMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellation)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var address = MemberDirectory.ControlAddress(source);
        var answer = await peers.Calls.CallAsync(address, method, request, CallTimeout, cancellation);
        cancellation.ThrowIfCancellationRequested();
        return answer.IsOk ? answer.Message : throw new IOException(answer.Status.Message);
    }

    private string NameOf(NodeRecord source) => ProtocolLog.NameOf(source.Id, node.Cluster.Topology);
}
