using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;

namespace Trefoil.Cluster.Deployment;

/// <summary>One client's claims, points and queries through a load balancer. It never retries.</summary>
internal sealed class BalancedLoad(BalancedClient client, Balancer balancer, string name)
{
    /// <summary>The subjects repeat, so that all fit one page.</summary>
    private const int Subjects = 1000;

    public int Rounds { get; private set; }

    public List<string> Errors { get; } = [];

    public async Task RunAsync(CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(60));
        while (!stop.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            await RoundAsync();
        }
    }

    /// <summary>The points have no timestamp, so a write that was repeated would count twice.</summary>
    public async Task RoundAsync()
    {
        var subject = $"{name}/s{Rounds++ % Subjects}";
        await ExpectAsync(balancer.Api, "/v1/assertions", BalancedClient.Claim(subject));
        await ExpectAsync(balancer.Api, $"/v1/query?subject={subject}");
        await ExpectAsync(balancer.Influx, "/write?db=d", $"{name},round={Rounds} v=1");
        await ExpectAsync(balancer.Influx, $"/query?db=d&q=SELECT+v+FROM+{name}+WHERE+round='{Rounds}'", "");
    }

    public Task AwaitWholeAsync() => Eventually.Equals(
        $"claims and points of {name}", $"{Math.Min(Rounds, Subjects)} {Rounds}", async () =>
        {
            var claims = await client.SendAsync(balancer.Api, $"/v1/query?prefix={name}/&limit={Subjects}");
            var points = await client.SendAsync(balancer.Influx, $"/query?db=d&epoch=s&q=SELECT+count(v)+FROM+{name}");
            return $"{Regex.Matches(claims, $@"{name}/s\d+").DistinctBy(match => match.Value).Count()} "
                + Regex.Match(points, @"\[\[0,(\d+)\]\]").Groups[1];
        }, SeededNodes.Deadline);

    private async Task ExpectAsync(int port, string target, string? body = null)
    {
        var answer = await client.SendAsync(port, target, body);
        if (answer[0] != '2' || answer.Contains("\"error\"", StringComparison.Ordinal))
        {
            Errors.Add($"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} {name} {target}: {answer}");
        }
    }
}
