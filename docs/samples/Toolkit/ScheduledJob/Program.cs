using Trefoil.Hosting;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddTrefoilCluster(builder.Configuration.GetSection("Cluster"))
    .AddRaft<LastRun>()
    .AddLeaderService<Report>();
builder.Build().Run();

/// <summary>Runs on one process, and claims each second first, so that no successor repeats it.</summary>
internal sealed class Report(IReplicated<LastRun> lastRun) : ILeaderService
{
    public async Task RunAsync(long fencingToken, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            var second = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
            if (await lastRun.ProposeAsync(BitConverter.GetBytes(second), cancellationToken) is [1])
            {
                Console.WriteLine($"report {second} with token {fencingToken}");
            }
        }
    }
}

internal sealed class LastRun : IStateMachine
{
    private long _second;

    public byte[] Apply(ReadOnlySpan<byte> command)
    {
        (var last, _second) = (_second, Math.Max(_second, BitConverter.ToInt64(command)));
        return _second > last ? [1] : [0];
    }

    public byte[] Snapshot() => BitConverter.GetBytes(_second);

    public void Restore(ReadOnlySpan<byte> snapshot) => _second = BitConverter.ToInt64(snapshot);
}
