using Trefoil.Claims;
using Trefoil.Client;
using Trefoil.Hosting;
using Trefoil.Primitives;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddTrefoilCluster(builder.Configuration.GetSection("Cluster"))
    .AddRaft<Takeovers>()
    .AddLeaderService<Announcement>();
builder.Build().Run();

/// <summary>Each new leader stores its number in a Trefoil server, as a key and as a signed claim.</summary>
internal sealed class Announcement(IReplicated<Takeovers> takeovers, IConfiguration settings) : ILeaderService
{
    public async Task RunAsync(long fencingToken, CancellationToken cancellationToken)
    {
        var number = BitConverter.ToInt64(await takeovers.ProposeAsync(new byte[1], cancellationToken));

        var node = new HostPort("127.0.0.1", settings.GetValue("RespPort", 6379));
        await using var keys = new ClusterClient([node], new ClusterClientOptions(), TimeProvider.System);
        await keys.SendAsync("SET", "leader", $"{number}");
        var key = await keys.SendAsync("GET", "leader");

        var url = settings["Api"] ?? "http://127.0.0.1:18180";
        using var claims = new ClaimClient([url], new() { Key = SigningKey.Generate() });
        await claims.PutAsync(new("service", "leader", number, Confidence: 1), cancellationToken);
        var claim = await claims.AskAsync("service", "leader", "recency", cancellationToken);

        Console.WriteLine($"leader {number}: the key is {key.Text} and the claim is {claim?.Value}");
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken);
    }
}

internal sealed class Takeovers : IStateMachine
{
    private long _count;

    public byte[] Apply(ReadOnlySpan<byte> command) => BitConverter.GetBytes(++_count);

    public byte[] Snapshot() => BitConverter.GetBytes(_count);

    public void Restore(ReadOnlySpan<byte> snapshot) => _count = BitConverter.ToInt64(snapshot);
}
