using System.Net.Sockets;
using System.Text;
using Trefoil.Backup;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Security;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.Cluster.Backup;

/// <summary>A managed cluster that is backed up or restored into. With certificates it has TLS and a password.</summary>
internal sealed class Site : IAsyncDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    private readonly SeededNodes _nodes;
    private readonly HttpClient _http;
    private readonly ConnectionPool _applications;
    private readonly PeerCerts? _certs;
    private readonly int _size;

    /// <summary>Has one more node than <paramref name="size"/>, which <see cref="AddPrimaryAsync"/> starts.</summary>
    private Site(int size, PeerCerts? certs, string[] flags, string? password = null)
    {
        (_size, _certs) = (size, certs);
        Password = password ?? $"password-{Ports.Take()}";
        string[] secured = certs is null ? [] : ["--certs-dir", certs.Node, "--requirepass", Password];
        string[] shards = ["--assertion-shards", $"{size + 1}", "--timeseries-shards", $"{size + 2}"];
        _nodes = new("start", size + 1, Math.Min(size, 3), ["--swim-profile", "local", .. shards, .. secured, .. flags]);
        _http = HttpOf(url: null);
        Keys = ClientOf("", certs is null ? "" : Password);
        _applications = new(OptionsOf("", certs is null ? "" : Password), TimeProvider.System);
    }

    /// <summary>Differs between sites unless it is given, as a new cluster does not have the old one's.</summary>
    public string Password { get; }

    public ClusterClient Keys { get; }

    public IEnumerable<SeededNode> Running => _nodes.All.Where(node => node.IsRunning);

    /// <summary>The options of a verb that reaches this site.</summary>
    public string[] Options =>
        ["--node", Running.First().Address, .. _certs is null ? [] : new[] { "--cacert", _certs.CaFile }];

    /// <summary>The variables that such a verb needs.</summary>
    public string[] Environment => _certs is null ? [] : [$"TREFOILCLI_AUTH={Password}"];

    public static Task<Site> StartAsync(int size, PeerCerts? certs = null, params string[] flags) =>
        new Site(size, certs, flags).FoundAsync(Tool.Trefoil);

    /// <summary>One node that runs the given executable.</summary>
    public static Task<Site> StartLoneAsync(string program, params string[] flags) =>
        new Site(size: 1, null, flags).FoundAsync(program);

    /// <summary>Three nodes that run the given executable.</summary>
    public static Task<Site> StartSecuredAsync(PeerCerts certs, string password, string program) =>
        new Site(size: 3, certs, flags: [], password).FoundAsync(program);

    public ClusterClient ClientOf(string user, string password, int database = 0) => new(
        [.. _nodes.All.Take(_size).Select(node => new HostPort("127.0.0.1", node.Port))],
        OptionsOf(user, password) with { Database = database }, TimeProvider.System);

    public ClusterLink Link() => new(new("127.0.0.1", new Uri(Running.First().Api).Port), HttpOf, TimeProvider.System);

    /// <summary>Sends a command as an application does, so that the node relays it to the primary.</summary>
    public async Task<RespReply> CallThroughAsync(SeededNode node, params string[] command)
    {
        var (connection, failure) = await _applications.ShareAsync(new("127.0.0.1", node.Port));
        return connection is null
            ? RespReply.Parse(Encoding.UTF8.GetBytes($"-UNREACHABLE {failure}\r\n"))
            : await connection.SendAsync(command).WaitAsync(Deadline);
    }

    /// <summary>Sends a command to one node; an error is returned as its text.</summary>
    public async Task<string> CallAsync(SeededNode node, params string[] command)
    {
        var reply = await Keys.SendToAsync(new("127.0.0.1", node.Port), new RespCommand(command), default);
        return reply.Items is { } items ? string.Join(' ', items.Select(item => item.Text)) : reply.Text ?? "";
    }

    /// <summary>Repeats a command on the first node until it answers OK.</summary>
    public Task ChangeAsync(params string[] command) =>
        Eventually.Equals(string.Join(' ', command), "OK", () => CallAsync(Running.First(), command), Deadline);

    /// <summary>A request to the API port, or for /write and /query to the InfluxDB port. Status 0 is no answer.</summary>
    public async Task<HttpReply> SendAsync(string target, string? body = null, int turn = 0)
    {
        var nodes = Running.ToList();
        var node = nodes[turn % nodes.Count];
        var url = (target.StartsWith("/v1", StringComparison.Ordinal) ? node.Api : node.Influx) + target;
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, Secured(url));
        request.Content = body is null ? null : new StringContent(body);
        try
        {
            using var response = await _http.SendAsync(request);
            var headers = response.Headers.ToDictionary(header => header.Key, header => string.Concat(header.Value));
            return new((int)response.StatusCode, await response.Content.ReadAsStringAsync(), headers);
        }
        catch (Exception error) when (error is HttpRequestException or SocketException)
        {
            return new(0, error.Message, []);
        }
    }

    /// <summary>Repeats an idempotent request until it succeeds.</summary>
    public Task<HttpReply> InsistAsync(string target, string? body = null) => Eventually.See(
        target, "success", () => SendAsync(target, body), reply => reply.Status is >= 200 and < 300, Deadline);

    public Task<HttpReply> QueryAsync(string statement) => Eventually.See(
        statement, "no error", () => SendAsync($"/query?db=d&epoch=s&q={Uri.EscapeDataString(statement)}", ""),
        reply => reply.Status == 200 && !reply.Body.Contains("\"error\"", StringComparison.Ordinal), Deadline);

    public async Task<List<SeededNode>> PrimariesAsync() => await TopologyAsync() is var topology
        ? [.. Running.Where(node => topology.Machines.Any(
            member => member.Endpoints.RespPort == node.Port && topology.SlotsOn(member.Id) > 0))]
        : [];

    /// <summary>Sends FLUSHALL to every primary, and returns the errors.</summary>
    public async Task<string> FlushAsync()
    {
        var topology = await TopologyAsync();
        var replies = await Task.WhenAll(topology.Nodes.Where(node => topology.SlotCountOf(node.Id) > 0).Select(node =>
            Keys.SendToAsync(new("127.0.0.1", node.Endpoints.RespPort), new RespCommand("FLUSHALL"), default)));
        return replies.Length == 0 ? "no primary" : string.Concat(replies.Where(r => r.IsError).Select(r => r.Text));
    }

    /// <summary>Kills the primary with SIGKILL, and returns it and the time once another has taken over.</summary>
    public async Task<(SeededNode Node, long KilledMs)> KillPrimaryAsync()
    {
        var primary = (await Eventually.See("primary", "one", PrimariesAsync, all => all.Count > 0, Deadline))[0];
        primary.Dispose();
        var killedMs = WriteHistory.NowMs;
        await Eventually.See("failover", "a new primary", PrimariesAsync, all => all.Count > 0, Deadline);
        return (primary, killedMs);
    }

    /// <summary>Starts another node. Unless each machine has a shard, it gets half of the slots by hand.</summary>
    public async Task AddPrimaryAsync()
    {
        if ((await TopologyAsync()).PlacesByMachine())
        {
            await SeededNodes.StartAsync(_nodes[_size]);
            await SettleAsync();
            return;
        }

        await ChangeAsync("CONFIG", "SET", "sharded", "yes");
        await ChangeAsync("CONFIG", "SET", "placement", "manual");
        await SeededNodes.StartAsync(_nodes[_size]);
        await SettleAsync();
        (await Tool.RunAsync("env", [
            .. Environment, Tool.Trefoil, "cluster", "reshard", "--to", _nodes[_size].Address, "--slots", "8192",
            "--slots-per-job", "4096", .. Options])).Ok();
    }

    public Task SettleAsync() => _nodes.AwaitCopiesAsync();

    /// <summary>SIGKILL for all nodes, and their disks are deleted.</summary>
    public void Destroy() => Running.ToList().ForEach(node => node.Destroy());

    public async ValueTask DisposeAsync()
    {
        await Keys.DisposeAsync();
        await _applications.DisposeAsync();
        _http.Dispose();
        _nodes.Dispose();
    }

    private async Task<Site> FoundAsync(string program)
    {
        try
        {
            _nodes.All.ForEach(node => node.Program = program);
            await SeededNodes.StartAsync(_nodes.All.Take(_size));
            await SettleAsync();
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private ClusterClientOptions OptionsOf(string user, string password) =>
        new() { User = user, Password = () => password, TlsAuthorities = _certs?.Authorities, Deadline = Deadline };

    private HttpClient HttpOf(Uri? url) => new(_certs?.Handler() ?? new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = url is null ? null : Secured(url.AbsoluteUri),
        DefaultRequestHeaders = { Authorization = _certs is null ? null : new("Bearer", Password) },
        Timeout = Deadline,
    };

    private Uri Secured(string url) => new(_certs is null ? url : url.Insert("http".Length, "s"));

    private async Task<Topology> TopologyAsync()
    {
        var reply = await Keys.SendToAsync(
            new("127.0.0.1", Running.First().Port), new RespCommand("TREFOIL.TOPOLOGY", "0"), default);
        return !reply.IsError && Topology.TryDecode(reply.Bytes.GetValueOrDefault().Span, out var topology)
            ? topology
            : Topology.Empty;
    }
}
