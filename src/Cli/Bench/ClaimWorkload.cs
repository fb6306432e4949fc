using System.Text;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Bench;

/// <summary>Batches of claims, each on a new subject, and queries of one subject.</summary>
internal sealed class ClaimWorkload(BenchPlan plan, ServerAccess access, HttpTargets targets, TimeProvider time) : IWorkload
{
    private readonly List<AssertClient> _clients = [];
    private readonly string _prefix = $"trefoil-bench/{plan.Id}";
    private readonly string _value = new('x', plan.Size ?? 64);
    private long _sent;

    public int Nodes => _clients.Count;

    public int ItemsOf(bool isRead) => isRead ? 1 : plan.Batch ?? 1;

    public async Task<CliFailure?> PrepareAsync(CancellationToken cancellation)
    {
        var failure = await targets.ConnectAsync(
            HttpPort.Api, _clients, url => new(url, time, access),
            (client, stop) => ReadAsync(client, 0, stop), cancellation);
        foreach (var part in plan.ReadPercent > 0 ? plan.Parts() : [])
        {
            failure ??= await WriteAsync(_clients[0], [.. part.Select(subject => (long)subject)], cancellation);
        }

        return failure;
    }

    public async Task<string?> RequestAsync(int client, long number, bool isRead, CancellationToken cancellation)
    {
        var (node, batch) = (_clients[client % Nodes], ItemsOf(isRead));
        return (await (isRead
            ? ReadAsync(node, plan.Pick(number), cancellation)
            : WriteAsync(node, [.. Enumerable.Range(0, batch).Select(i => plan.Keyspace + (number * batch) + i)],
                cancellation)))?.Message;
    }

    public Task<string?> CleanUpAsync(CancellationToken cancellation) =>
        Task.FromResult(
            _sent == 0 ? null : $"Up to {_sent} claims stay. 'trefoil assert erase --prefix {_prefix}' erases them.");

    public ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        return ValueTask.CompletedTask;
    }

    private async Task<CliFailure?> ReadAsync(AssertClient client, int subject, CancellationToken cancellation) =>
        (await client.SendAsync($"/v1/query?subject={_prefix}/{subject}", null, "", cancellation)).Failure;

    private async Task<CliFailure?> WriteAsync(AssertClient client, long[] subjects, CancellationToken cancellation)
    {
        var lines = string.Concat(subjects.Select(subject =>
            $$"""{"subject":"{{_prefix}}/{{subject}}","predicate":"bench","object":{"Text":"{{_value}}"},"confidence":0.5}""" + "\n"));
        Interlocked.Add(ref _sent, subjects.Length);
        var (answer, failure) = await client.SendAsync(
            "/v1/assertions:batch", Encoding.ASCII.GetBytes(lines), "application/x-ndjson", cancellation);
        var refused = Encoding.UTF8.GetString(answer).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .FirstOrDefault(result => !result.StartsWith("{\"status\":20", StringComparison.Ordinal));
        return failure ?? (refused is null ? null
            : CliFailure.Failed(Problem.Read(Encoding.UTF8.GetBytes(refused))?.ToString() ?? refused));
    }
}
