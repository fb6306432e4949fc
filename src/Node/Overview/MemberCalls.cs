using System.Collections.Concurrent;
using System.Text.Json;
using Google.Protobuf;
using Trefoil.Admin.Snapshots;
using Trefoil.Client;
using Trefoil.KeyValue.Acl;
using Trefoil.Node.Context;
using Trefoil.Node.Overview.Messages;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.Node.Overview;

/// <summary>One member's reply. <c>Details</c> is null if it did not respond.</summary>
internal sealed record MemberAnswer(NodeRecord Node, NodeReport? Report, string? Failure)
{
    public string? Damage { get; init; }

    /// <summary>Its reply to TREFOIL.PEER.</summary>
    public RespReply? Peer { get; init; }

    public Details? Details { get; init; }

    public IReadOnlyList<VitalSample> Samples { get; init; } = [];
}

/// <summary>Queries all members in parallel: over RESP as <c>trefoil cluster</c> does, the rest over gRPC.</summary>
internal sealed class MemberCalls : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan History = TimeSpan.FromMinutes(10);

    private static readonly RpcMethod<DetailsRequest, Details> Describe =
        new("trefoil.overview.v1.Overview", "Describe", RpcRight.Peer);

    private readonly NodeContext _node;
    private readonly ConnectionPool _connections;
    private readonly ConnectionPool _withoutPassword; // for members that have no requirepass yet
    private readonly Lazy<RpcClient> _rpc;
    private readonly ConcurrentDictionary<NodeId, IReadOnlyList<VitalSample>> _samples = [];

    public MemberCalls(NodeContext node)
    {
        // A connection that takes longer than one collection to open is ready for the next.
        var login = new ClusterClientOptions
        {
            Dialer = node.Security.Tls?.Dialer,
            NodePassword = node.Security.Access.NodePassword,
            ConnectTimeout = 3 * Patience,
            IsLocal = true,
        };
        (_node, _rpc) = (node, new(() => PeerCalls.NewClient(node)));
        (_connections, _withoutPassword) = (new(login with { Password = node.Password }, node.Time), new(login, node.Time));
        node.Calls.Add([RpcHandler.Unary(Describe, (asked, _) => Task.FromResult<RpcAnswer<Details>>(Own(asked)))]);
    }

    public static HostPort AddressOf(NodeRecord member) => new(member.Endpoints.Host, member.Endpoints.RespPort);

    /// <summary>Returns within about a second. One call at a time.</summary>
    public async Task<MemberAnswer[]> AskAsync(IReadOnlyList<NodeRecord> members)
    {
        foreach (var gone in _samples.Keys.Except(members.Select(member => member.Id)))
        {
            _samples.TryRemove(gone, out _);
        }

        foreach (var pool in new[] { _connections, _withoutPassword })
        {
            pool.EndSilent(3 * Patience);
            pool.CloseOthers([.. members.Select(AddressOf)]);
        }

        var own = members.FirstOrDefault(member => member.Id == _node.Cluster.Self) is { } self
            ? ReportAsync(self, null)
            : null;
        return await Task.WhenAll(members.Select(async member =>
        {
            var report = member.Id == _node.Cluster.Self ? own!
                : ReportAsync(member, _node.Kind.HasVersionedMap ? own : null);
            var details = DetailsAsync(member);
            var answer = await report with { Details = await details };
            return answer with
            {
                Damage = answer.Details?.Damage is { Length: > 0 } damage ? damage
                    : MemberView.PeerField(answer.Peer, Departures.DamageField),
                Samples = _samples.GetValueOrDefault(member.Id, []),
            };
        }));
    }

    public async ValueTask DisposeAsync()
    {
        await _connections.DisposeAsync();
        await _withoutPassword.DisposeAsync();
        if (_rpc.IsValueCreated)
        {
            _rpc.Value.Dispose();
        }
    }

    private Details Own(DetailsRequest asked)
    {
        var details = new Details
        {
            NotReady = { _node.Api.NotReady() },
            Damage = string.Join(' ', _node.Status.Damage.Reasons),
            Samples = ByteString.CopyFrom(
                JsonSerializer.SerializeToUtf8Bytes(_node.Vitals.Since(asked.Since), OverviewJson.Default.IReadOnlyListVitalSample)),
        };
        if (_node.Api.Claims is { } claims)
        {
            details.Claims = claims;
        }

        return details;
    }

    private async Task<Details?> DetailsAsync(NodeRecord member)
    {
        var known = _samples.GetValueOrDefault(member.Id, []);
        var (asked, at) = (new DetailsRequest { Since = known is [.., var last] ? last.Time : 0 }, member.Endpoints);
        var details = member.Id == _node.Cluster.Self ? Own(asked)
            : at.RpcPort == 0 ? null
            : (await _rpc.Value.CallAsync(new(at.Host, at.RpcPort), Describe, asked, Patience, CancellationToken.None)).Message;
        if (details is not null
            && JsonSerializer.Deserialize(details.Samples.Span, OverviewJson.Default.IReadOnlyListVitalSample) is [.., var newest] fresh)
        {
            _samples[member.Id] = [.. known.Concat(fresh).Where(sample => newest.Time - sample.Time <= History.TotalMilliseconds)];
        }

        return details;
    }

    /// <remarks>A member list is as long as the cluster. So it is fetched only from a member whose topology differs
    /// from this node's, which is in <paramref name="own"/>.</remarks>
    private async Task<MemberAnswer> ReportAsync(NodeRecord member, Task<MemberAnswer>? own)
    {
        var address = AddressOf(member);
        using var deadline = new CancellationTokenSource(Patience, _node.Time);
        try
        {
            var (connection, failure) = _withoutPassword.OpenTo(address) is { } open ? (open, null)
                : await _connections.ShareAsync(address).WaitAsync(deadline.Token);
            if (failure?.Contains(Guard.NoPassword, StringComparison.Ordinal) == true)
            {
                (connection, failure) = await _withoutPassword.ShareAsync(address).WaitAsync(deadline.Token);
            }

            if (connection is null)
            {
                return new(member, null, $"{address} cannot be reached: {failure}.");
            }

            Task<RespReply> AskAsync(string[] question) => connection.SendAsync(new(question), deadline.Token);
            var replies = await Task.WhenAll(NodeReport.Questions.Skip(1)
                .Prepend(own is null ? NodeReport.Questions[0] : ["CLUSTER", "MYID"]).Append(["TREFOIL.PEER"])
                .Select(AskAsync));
            if (own is not null)
            {
                // This node's own report may be held up by a long command.
                await Task.WhenAny(own, Task.Delay(Patience / 4, _node.Time, deadline.Token));
                if (own.IsCompletedSuccessfully && replies[0].Text == member.RespId
                    && _node.Cluster.Topology.Marks.Count == 0
                    && (await own).Report?.ReadLike(address, replies[..^1]) is { } same)
                {
                    return new(member, same, null) { Peer = replies[^1] };
                }

                replies[0] = await AskAsync(NodeReport.Questions[0]);
            }

            var (report, problem) = NodeReport.Read(address, replies[..^1]);
            return report is null ? new(member, null, $"{address} gave no report: {problem?.TrimEnd('.')}.")
                : report.Id != member.RespId ? new(member, null, $"{MemberView.OtherNode} {address}: {report.Id}.")
                : new(member, report, null) { Peer = replies[^1] };
        }
        catch (OperationCanceledException)
        {
            return new(member, null, $"{address} cannot be reached: no reply within {Patience.TotalSeconds:0} s.");
        }
    }
}
