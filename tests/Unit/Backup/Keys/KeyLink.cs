using Trefoil.Assertions.Service;
using Trefoil.Backup;
using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Node.Backup;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.KeyValue.Replication;

namespace Trefoil.Unit.Backup.Keys;

/// <summary>The backup calls of servers in this process, one call at a time.</summary>
internal sealed class KeyLink : IClusterLink, IDisposable
{
    private const int MaxAttempts = 20;

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
    private readonly Dictionary<NodeId, (BackupCalls Routes, KeyCalls Calls)> _nodes = [];
    private readonly SemaphoreSlim _turn = new(1);
    private Copy _seed = null!;

    public KeyLink(params Copy[] nodes)
    {
        Array.ForEach(nodes, Serve);
        Model = new KeyBackup(this, TimeProvider.System);
    }

    public KeyBackup Model { get; }

    /// <summary>Runs before each call, with its path.</summary>
    public Action<string> Before { get; set; } = _ => { };

    /// <summary>Whether the answer to a call gets lost.</summary>
    public Func<string, bool> Loses { get; set; } = _ => false;

    public int LargestMessage { get; private set; }

    /// <summary>A node starts, maybe again.</summary>
    public void Serve(Copy node)
    {
        if (_nodes.Remove(node.Server.Cluster.Self, out var old))
        {
            old.Calls.Dispose();
        }

        var routes = new BackupCalls();
        _nodes[node.Server.Cluster.Self] = (routes, new KeyCalls(node.Server, routes, _directory));
        _seed = node;
    }

    public Task<Topology> TopologyAsync(CancellationToken cancellation) => Task.FromResult(_seed.Server.Cluster.Topology);

    public async Task<byte[]> CallAsync(NodeRecord node, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            Before(path);
            var (routes, parts) = (_nodes[node.Id].Routes, path.Split('/', 4));
            var answer = await (routes.Follows.TryGetValue(parts[3], out var follow)
                ? follow(body, ClusterRole.Of(_seed.Server.Cluster.Topology), cancellation)
                : (parts[2] == "backup" ? routes.Reads : routes.Writes)[parts[3]](body, cancellation));
            LargestMessage = Math.Max(LargestMessage, Math.Max(body.Length, answer.Length));
            return Loses(path) ? throw new BackupFailure("no answer") { IsTransient = true } : answer.ToArray();
        }
        catch (BackupRefusal refusal)
        {
            var status = ProblemCodes.All.Single(problem => problem.Code == refusal.Code).Status;
            throw new BackupFailure(refusal.Message) { Status = status, IsTransient = status is 421 or 503 };
        }
        finally
        {
            _turn.Release();
        }
    }

    public async Task<T> RetryAsync<T>(Func<Topology, Task<T>> step, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await step(await TopologyAsync(cancellation));
            }
            catch (BackupFailure failure) when (failure.IsTransient && attempt < MaxAttempts)
            {
                // Again, with the current topology.
            }
        }
    }

    public void Dispose()
    {
        foreach (var (_, calls) in _nodes.Values)
        {
            calls.Dispose();
        }

        _turn.Dispose();
        Directory.Delete(_directory);
    }
}
