using Trefoil.Cli.Connections;
using Trefoil.Cli.Local;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Sharding;

namespace Trefoil.Cli.Demo;

/// <summary><c>demo --check</c>: tests all three models on every node, before and after losing the primary.</summary>
internal sealed class SelfTest(
    LocalCluster cluster, ClusterClient client, TextWriter output, TimeProvider time, CancellationToken cancellation)
{
    private readonly List<NodeDirectory> _live = [.. cluster.Nodes];
    private readonly List<string> _acknowledged = [];

    /// <summary>Prints one line per step and stops at the first that fails.</summary>
    public async Task<CliFailure?> RunAsync(bool isSharded)
    {
        await output.WriteLineAsync();
        foreach (var (name, step) in Steps(isSharded))
        {
            // On a slow machine a reply can be lost to an election, so a step fails only if it keeps failing.
            var problem = await Timeouts.RetryAsync(step, time, cancellation);
            await output.WriteLineAsync(problem is null ? $"ok    {name}" : $"FAIL  {name}: {problem}");
            if (problem is not null)
            {
                return CliFailure.Failed($"the self-test failed: {name}: {problem}");
            }
        }

        if (cluster.Nodes.Count < PlacementSettings.Copies)
        {
            await output.WriteLineAsync("skip  kill -9 of the primary: surviving it takes three nodes");
        }

        return null;
    }

    private IEnumerable<(string Name, Func<Task<string?>> Step)> Steps(bool isSharded)
    {
        yield return ("every node has the sample keys, claims and points", () => EachAsync(ReadAllAsync));
        var keys = new KeyChecks(client, [.. _live.Select(LocalCluster.RespOf)], isSharded, time, cancellation);
        foreach (var step in keys.Steps)
        {
            yield return step;
        }

        yield return ("every node accepts a key, a claim and a point", () => WriteAsync("before"));
        if (_live.Count >= PlacementSettings.Copies)
        {
            yield return ("the primary is killed (kill -9) and its data deleted", DestroyPrimaryAsync);
            yield return ("every survivor has everything that was acknowledged", () => EachAsync(ReadAllAsync));
            yield return ("every survivor accepts a key, a claim and a point", () => WriteAsync("after"));
        }

        yield return ("writes to one node are readable through the others", () => EachAsync(ReadAllAsync));
    }

    private Task<string?> WriteAsync(string phase) => EachAsync(async (node, probes) =>
    {
        var name = $"{phase}{node.Index}";
        var problem = await probes.WriteAsync(name);
        if (problem is null && !_acknowledged.Contains(name))
        {
            _acknowledged.Add(name);
        }

        return problem;
    });

    private async Task<string?> ReadAllAsync(NodeDirectory node, ModelProbes probes)
    {
        var problem = await probes.ReadSamplesAsync();
        foreach (var name in _acknowledged)
        {
            problem ??= await probes.ReadAsync(name);
        }

        return problem;
    }

    private async Task<string?> EachAsync(Func<NodeDirectory, ModelProbes, Task<string?>> check)
    {
        foreach (var node in _live)
        {
            await using var probes = new ModelProbes(node, time, cancellation);
            if (await check(node, probes) is { } problem)
            {
                return problem;
            }
        }

        return null;
    }

    private async Task<string?> DestroyPrimaryAsync()
    {
        await client.RefreshAsync(cancellation);
        if (DemoCluster.NodeAt(_live, client.Map.OwnerOf(0)) is not { } primary)
        {
            return "no node is the primary";
        }

        await cluster.KillAsync([primary], cancellation);
        try
        {
            Directory.Delete(primary.Data, recursive: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error.Message; // Windows keeps the files of a killed process open for a moment.
        }

        _live.Remove(primary);
        return null;
    }
}
