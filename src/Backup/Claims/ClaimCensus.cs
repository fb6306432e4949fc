using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Export;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Claims;

/// <summary>Which nodes with assertions answer, and whether they hold every write that a quorum acknowledged.</summary>
/// <remarks>
/// A write is in the store of the owner that took it, which keeps it until all later owners have it.
/// If that node does not answer, the other copies are with owners or in hints on any member.
/// </remarks>
internal sealed class ClaimCensus(IClusterLink link, TimeProvider time, Topology topology)
{
    private static readonly TimeSpan StatusPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PagePatience = TimeSpan.FromSeconds(20);

    private readonly Dictionary<NodeId, BackupFailure> _silent = [];

    /// <summary>In the order of their ids.</summary>
    public List<(NodeRecord Node, ClaimStatus Status)> Answering { get; } = [];

    public Topology Topology => topology;

    public bool IsWhole => _silent.Count == 0;

    /// <summary>Why acknowledged writes may be out of reach; null if none is.</summary>
    public BackupFailure? Shortage
    {
        get
        {
            // A member whose ranges were all given to others has been replaced.
            var ranges = topology.Ranges.Ranges.ToList();
            var silent = _silent.Keys.Where(node => ranges.Count == 0 || ranges.Exists(range => range.IsOwnedBy(node))).ToList();
            var isShort = ranges.Count == 0 ? silent.Count > 0 : ranges.Exists(range => silent.Exists(range.IsOwnedBy)
                && silent.Count >= AckLevels.CopiesOf(AckLevel.Quorum, Math.Max(1, range.Serving)));
            return !isShort ? null : new BackupFailure(
                "Too few nodes answer to read every acknowledged assertion. Start these, or remove them from the cluster: "
                + string.Join("; ", silent.Select(node => _silent[node].Message)))
            { IsTransient = true };
        }
    }

    /// <summary>The stores of the answering nodes have every write acknowledged until this Unix time.</summary>
    /// <remarks>A hint for a silent node does not matter: <see cref="Shortage"/> counts that node's copy as lost.</remarks>
    public long ThroughMs => Answering.SelectMany(each => each.Status.Hints)
        .Where(hint => !IsWhole && !_silent.ContainsKey(hint.Target)).Select(hint => hint.OldestMs)
        .Append(NowMs).Min() - 1;

    /// <summary>The slowest clock.</summary>
    public long NowMs => Answering.Count == 0 ? 0 : Answering.Min(each => each.Status.NowMs);

    /// <summary>Asks all members at once.</summary>
    public static async Task<ClaimCensus> TakeAsync(IClusterLink link, TimeProvider time, CancellationToken cancellation)
    {
        var topology = await link.TopologyAsync(cancellation);
        var census = new ClaimCensus(link, time, topology);
        var asked = topology.Machines.Where(node => topology.Ranges.ShardCount == 0 || IsCounted(topology, node))
            .OrderBy(node => node.Id).Select(node => (node, census.StatusAsync(node, cancellation))).ToList();
        foreach (var (node, status) in asked)
        {
            try
            {
                census.Answering.Add((node, await status));
            }
            catch (BackupFailure failure) when (failure.IsTransient || failure.Status == 404)
            {
                if (failure.IsTransient || IsCounted(topology, node))
                {
                    census.Lose(node, failure);
                }
            }
        }

        return census;
    }

    /// <summary>Counts a node as silent from now on.</summary>
    public void Lose(NodeRecord node, BackupFailure failure) => _silent[node.Id] = failure;

    public Task<ScanPage> ReadAsync(NodeRecord node, ScanRequest request, CancellationToken cancellation) =>
        CallAsync(node, ClaimMessages.Read, request.Encode(), ScanPage.TryRead, PagePatience, cancellation);

    public Task<ClaimOrigin> OriginAsync(NodeRecord node, CancellationToken cancellation) => CallAsync(
        node, ClaimMessages.Origin, ClaimStatus.Request(node.Id), ClaimOrigin.TryRead, StatusPatience, cancellation);

    private static bool IsCounted(Topology topology, NodeRecord node) =>
        node.KeepsAssertions || topology.Ranges.Ranges.Any(range => range.IsOwnedBy(node.Id));

    private Task<ClaimStatus> StatusAsync(NodeRecord node, CancellationToken cancellation) => CallAsync(
        node, ClaimMessages.Status, ClaimStatus.Request(node.Id), ClaimStatus.TryRead, StatusPatience, cancellation);

    private async Task<T> CallAsync<T>(
        NodeRecord node, string call, ReadOnlyMemory<byte> request, Func<ReadOnlyMemory<byte>, T?> read,
        TimeSpan patience, CancellationToken cancellation)
        where T : class =>
        read(await link.CallWithinAsync(node, "/v1/backup/" + call, request, patience, time, cancellation))
        ?? throw new BackupFailure(
            $"{node.ApiAddress()} sent an answer that this program cannot read. Use the node's version of trefoil.");
}
