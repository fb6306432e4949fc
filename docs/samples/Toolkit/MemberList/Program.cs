using Trefoil.Hosting;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddTrefoilCluster(builder.Configuration.GetSection("Cluster"));
using var host = builder.Build();
await host.StartAsync();

var stopped = host.WaitForShutdownAsync();
await foreach (var (kind, member) in host.Services.GetRequiredService<ICluster>().WatchAsync())
{
    Console.WriteLine($"{kind} {member.Host}:{member.Port} {string.Join(' ', member.Tags)}");
}

await stopped;
