using System.Globalization;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Observability;

/// <summary>One answer of <c>/metrics</c>. Series are named without the prefix and without quotes.</summary>
internal sealed class Scrape(string text)
{
    private readonly Dictionary<string, double> _values = text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Where(line => line[0] != '#').ToDictionary(
            line => line[..line.LastIndexOf(' ')].Replace("trefoil_", "").Replace("\"", ""),
            line => double.Parse(line[line.LastIndexOf(' ')..], CultureInfo.InvariantCulture));

    public string Text => text;

    /// <summary>NaN if the series is absent.</summary>
    public double this[string series] => _values.GetValueOrDefault(series, double.NaN);

    public static async Task<Scrape> OfAsync(string url)
    {
        var (status, body) = await NodeCalls.GetAsync($"{url}/metrics");
        Assert.True(status == 200, body);
        return new(body);
    }

    /// <summary>Waits until a node shows all of these, each as <c>series value</c>.</summary>
    public static Task ShowsAsync(SeededNode node, params string[] lines) => Eventually.Equals(
        $"the metrics of {node.Address}", string.Join(", ", lines), async () =>
        {
            var scrape = await OfAsync(node.Api);
            return string.Join(", ", lines.Select(line => line.Split(' ')[0]).Select(name => $"{name} {scrape[name]}"));
        }, SeededNodes.Deadline);
}
