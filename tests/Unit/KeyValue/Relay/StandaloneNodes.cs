using System.Collections.Concurrent;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Security;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

/// <summary>Three servers of a standalone cluster whose primary is the first. Each has its own view and its own keys.</summary>
internal sealed class StandaloneNodes : IAsyncDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly List<LoopbackServer> _nodes = [];
    private readonly List<LoopbackServer> _stopped = [];

    public ConcurrentQueue<AuditEvent> Audit { get; } = [];

    public LoopbackServer this[int index] => _nodes[index];

    public static async Task<StandaloneNodes> StartAsync(RespTransport transport, Tls? tls = null, string secret = "")
    {
        var nodes = new StandaloneNodes();
        for (var self = 0; self < 3; self++)
        {
            var cluster = new ScriptedCluster(3) { SelfIndex = self };
            cluster.Assign(0, 0, HashSlot.Count - 1);
            foreach (var replica in new[] { 1, 2 })
            {
                cluster.Follow(replica, 0);
                cluster.Join(replica);
            }

            cluster = cluster.Upgraded();
            var access = new MemoryUsers([secret], nodes.Audit.Enqueue, TimeProvider.System).Access;
            var node = await LoopbackServer.StartAsync(transport, cluster, gate: ServingGate.AlwaysOpen(), tls: tls, access: access);
            node.Server.Primary.Patience = Deadline;
            nodes._nodes.Add(node);
        }

        foreach (var node in nodes._nodes)
        {
            for (var other = 0; other < 3; other++)
            {
                node.Cluster.Move(other, "127.0.0.1", nodes[other].Endpoint.Port);
            }

            node.Cluster.SetStandalone(true);
        }

        return nodes;
    }

    public static Tls NewTls(string directory)
    {
        var (from, until) = (TimeProvider.System.GetUtcNow().AddDays(-1), TimeProvider.System.GetUtcNow().AddDays(1));
        using var authority = CertificateAuthority.Create(from.AddDays(-1), until.AddDays(1));
        CertificateAuthority.WriteNode(directory, authority, ["localhost", "127.0.0.1"], from, until);
        return new(directory, TlsMode.Require, Assert.Fail, TimeProvider.System);
    }

    /// <summary>These nodes learn of a new primary.</summary>
    public void Promote(int primary, params int[] seenBy) => Array.ForEach(seenBy, node => this[node].Cluster.Promote(primary));

    public Task CountAsync(int node, RouteState state, int count) => Eventually.True(
        $"node {node} has {count} {state}", () => this[node].Server.Primary.Count(state) == count, Deadline);

    public async Task StopAsync(int node)
    {
        _stopped.Add(this[node]);
        await this[node].DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes.Except(_stopped))
        {
            await node.DisposeAsync();
        }
    }
}
