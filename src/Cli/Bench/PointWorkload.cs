using System.Text;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries;

namespace Trefoil.Cli.Bench;

/// <summary>Point batches, and queries for a series' newest points. Points expire in case the run is killed.</summary>
internal sealed class PointWorkload(BenchPlan plan, ServerAccess access, HttpTargets targets, TimeProvider time) : IWorkload
{
    private readonly List<TsClient> _clients = [];
    private readonly string _database = $"trefoil_bench_{plan.Id}";
    private readonly string _text = plan.Size is { } size ? $",text=\"{new string('x', size)}\"" : "";
    private readonly long _startNs = time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;
    private bool _mayExist;

    public int Nodes => _clients.Count;

    public int ItemsOf(bool isRead) => isRead ? 1 : plan.Batch ?? 100;

    public async Task<CliFailure?> PrepareAsync(CancellationToken cancellation)
    {
        var failure = await targets.ConnectAsync(
            HttpPort.LineProtocol, _clients, url => new(url, time, access),
            (client, stop) => QueryAsync(client, "SHOW DATABASES", stop), cancellation);
        if (failure is null)
        {
            _mayExist = true;
            failure = await QueryAsync(_clients[0], $"CREATE DATABASE {_database} WITH DURATION 1d", cancellation);
            _mayExist = failure is not { ExitCode: not ExitCodes.Unreachable };
        }

        foreach (var part in plan.ReadPercent > 0 ? plan.Parts() : [])
        {
            failure ??= await WriteAsync(_clients[0], part.Select(series => (series, -1L)), cancellation);
        }

        return failure;
    }

    public async Task<string?> RequestAsync(int client, long number, bool isRead, CancellationToken cancellation)
    {
        var (node, batch) = (_clients[client % Nodes], ItemsOf(isRead));
        var items = Enumerable.Range(0, batch).Select(i => (number * batch) + i);
        return (await (isRead
            ? QueryAsync(node,
                $"SELECT value FROM bench WHERE host = 'h{plan.Pick(number)}' ORDER BY time DESC LIMIT 10", cancellation)
            : WriteAsync(node, items.Select(item => (plan.Pick(item), item)), cancellation)))?.Message;
    }

    public async Task<string?> CleanUpAsync(CancellationToken cancellation)
    {
        var drop = $"DROP DATABASE {_database}";
        try
        {
            foreach (var client in _clients)
            {
                _mayExist = _mayExist && await QueryAsync(client, drop, cancellation) is not null;
            }
        }
        catch (OperationCanceledException)
        {
            // Reported below.
        }

        return _mayExist
            ? $"Database {_database} may stay. Its points expire in a day; `trefoil ts query '{drop}'` removes it."
            : null;
    }

    public ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        return ValueTask.CompletedTask;
    }

    private async Task<CliFailure?> QueryAsync(TsClient client, string query, CancellationToken cancellation)
    {
        var (answer, failure) = await client.QueryAsync(query, _database, cancellation);
        return failure ?? answer.Each("results").Select(result => result.Said("error"))
            .Where(error => error.Length > 0).Select(CliFailure.Failed).FirstOrDefault();
    }

    private async Task<CliFailure?> WriteAsync(
        TsClient client, IEnumerable<(int Series, long Item)> points, CancellationToken cancellation)
    {
        var lines = string.Concat(points.Select(point =>
            $"bench,host=h{point.Series} value={point.Item % 1000}.5{_text} {_startNs + point.Item}\n"));
        var (refused, failure) =
            await client.WriteAsync($"/write?db={_database}", Encoding.ASCII.GetBytes(lines), cancellation);
        return failure ?? (refused is null ? null : CliFailure.Failed(refused));
    }
}
