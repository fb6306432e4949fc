using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup;

/// <summary>Reaches the members of a cluster through their API ports, starting from <paramref name="seed"/>.
/// <paramref name="connect"/> creates a client for a URL, with the user's credentials and TLS settings.</summary>
internal sealed class ClusterLink(HostPort seed, Func<Uri, HttpClient> connect, TimeProvider time)
    : IClusterLink, IDisposable
{
    private const string TopologyPath = "/v1/backup/cluster/topology";

    private static readonly TimeSpan LookPatience = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<HostPort, HttpClient> _clients = [];
    private readonly Lock _gate = new();
    private Topology? _known;
    private NodeId _silent;
    private NodeId _alone;

    /// <summary>How long <see cref="RetryAsync"/> keeps trying: longer than a failover or a node restart.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>It is set whenever the topology is read.</summary>
    public ClusterClock Clock { get; } = new(time);

    public async Task<Topology> TopologyAsync(CancellationToken cancellation)
    {
        HostPort[] members = _known is null ? [seed]
            : [.. _known.Machines.OrderBy(node => node.Id == _silent).Select(AddressOf).Append(seed).Distinct()];
        BackupFailure? first = null;

        // Any one member may be cut off with an old topology, so two are asked.
        List<NodeTime> answers = [];
        foreach (var member in members.TakeWhile(_ => answers.Count < 2))
        {
            try
            {
                answers.Add(await LearnAsync(member, cancellation));
            }
            catch (BackupFailure failure) when (failure.IsTransient)
            {
                first ??= failure;
                _silent = _known?.Machines.FirstOrDefault(node => AddressOf(node) == member)?.Id ?? _silent;
            }
        }

        Clock.Set(answers.Count > 0 ? answers : throw first!);
        return _known!;
    }

    public async Task<byte[]> CallAsync(
        NodeRecord node, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation) =>
        (await PostAsync(AddressOf(node), path, body, cancellation)).Body;

    public async Task<T> RetryAsync<T>(Func<Topology, Task<T>> step, CancellationToken cancellation)
    {
        var schedule = RetrySchedule.Every(TimeSpan.FromMilliseconds(200)) with { Deadline = Patience };
        long? failedFirst = null;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await step(failedFirst is null && _known is { } known ? known : await TopologyAsync(cancellation));
            }
            catch (BackupFailure failure) when (failure.IsTransient
                && schedule.After(attempt, time.GetElapsedTime(failedFirst ??= time.GetTimestamp())) is { } pause)
            {
                await Task.Delay(pause, time, cancellation);
            }
        }
    }

    public void Dispose()
    {
        foreach (var client in _clients.Values)
        {
            client.Dispose();
        }
    }

    private static string DetailOf(byte[] problem)
    {
        try
        {
            using var json = JsonDocument.Parse(problem);
            return json.RootElement.GetProperty("detail").GetString() ?? "";
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return "it is not the api_port of a node";
        }
    }

    /// <summary>A lone node is reached at the seed address: it may advertise another port or be
    /// containerized.</summary>
    private HostPort AddressOf(NodeRecord node) =>
        node.MachineId == _alone ? seed : (_known?.MachineOf(node) ?? node).ApiAddress();

    private async Task<NodeTime> LearnAsync(HostPort member, CancellationToken cancellation)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(_known is null ? Patience : LookPatience);
        (byte[] Body, NodeTime? Time) answer;
        try
        {
            answer = await PostAsync(member, TopologyPath, default, patience.Token);
        }
        catch (OperationCanceledException error) when (!cancellation.IsCancellationRequested)
        {
            throw new BackupFailure($"{member} does not answer.", error) { IsTransient = true };
        }

        if (!Topology.TryDecode(answer.Body, out var topology) || answer.Time is not { } told)
        {
            throw new BackupFailure($"{member} sent a topology that this program cannot read. Use the node's version of trefoil.");
        }

        if (topology.Machines.Count == 0)
        {
            throw new BackupFailure($"{member} has not joined a cluster yet.") { IsTransient = true };
        }

        lock (_gate)
        {
            if (_known is not null && topology.ClusterId != _known.ClusterId)
            {
                throw new BackupFailure($"{member} now belongs to another cluster.") { IsTransient = true };
            }

            _alone = _known is null && topology.Machines is [var only] ? only.Id : _alone;
            _known = _known is null || topology.Version >= _known.Version ? topology : _known;
        }

        return told;
    }

    /// <summary>A node of release 0.5 has only the header <c>Date</c>, which is up to two seconds old.</summary>
    private NodeTime? TimeOf(HttpResponseHeaders headers)
    {
        var words = headers.TryGetValues(NodeTimeHeader.Name, out var values) ? values.First().Split(' ') : [];
        return words is [var number, var trust] && long.TryParse(number, CultureInfo.InvariantCulture, out var ms)
                ? new(ms, ms, trust == NodeTimeHeader.Confirmed, time.GetTimestamp())
            : headers.Date?.ToUnixTimeMilliseconds() is { } dateMs
                ? new(dateMs, dateMs + 2000, IsConfirmed: false, time.GetTimestamp())
            : null;
    }

    private async Task<(byte[] Body, NodeTime? Time)> PostAsync(
        HostPort member, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        var client = _clients.GetOrAdd(member, address => connect(new UriBuilder("http", address.Host, address.Port).Uri));
        try
        {
            using var content = new ReadOnlyMemoryContent(body) { Headers = { ContentType = new("application/octet-stream") } };
            using var response = await client.PostAsync(new Uri(path, UriKind.Relative), content, cancellation);
            var answer = await response.Content.ReadAsByteArrayAsync(cancellation);
            return response.IsSuccessStatusCode ? (answer, TimeOf(response.Headers))
                : throw new BackupFailure($"{member} refused {path} with {(int)response.StatusCode}: {DetailOf(answer)}")
                {
                    Status = (int)response.StatusCode,
                    IsTransient = response.StatusCode is HttpStatusCode.Conflict or HttpStatusCode.MisdirectedRequest
                        or HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout,
                };
        }
        catch (Exception error) when (error is HttpRequestException or IOException
            || (error is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            throw new BackupFailure($"{member} does not answer: {error.GetBaseException().Message}", error) { IsTransient = true };
        }
    }
}
