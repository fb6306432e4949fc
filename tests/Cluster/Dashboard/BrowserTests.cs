using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Dashboard;

/// <summary>The dashboard in Chromium. The tests are the functions in <c>Scripts/npm/dashboard/*.test.mjs</c>.</summary>
[Interop]
public sealed class BrowserTests(BrowserCluster cluster) : IClassFixture<BrowserCluster>
{
    /// <summary>The failover is last, since it leaves a node dead.</summary>
    public static IEnumerable<TheoryDataRow<string, string>> Scripts =>
        from path in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Scripts", "npm", "dashboard"), "*.test.mjs")
        orderby Path.GetFileName(path) == "failover.test.mjs", path
        from match in Regex.Matches(File.ReadAllText(path), @"^export async function (\w+)", RegexOptions.Multiline)
        select new TheoryDataRow<string, string>(Path.GetFileName(path), match.Groups[1].Value);

    [Theory(DisableDiscoveryEnumeration = true)] // Keeps the order.
    [MemberData(nameof(Scripts))]
    public async Task In_a_browser(string file, string test)
    {
        var failure = await cluster.RunAsync(file, test);
        Assert.True(failure.Length == 0, failure);
    }
}
