using Trefoil.Sharding;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Compatibility;

public sealed class VersionTests
{
    [Fact]
    public void The_chart_has_the_version_of_the_build() => Assert.Contains(
        $"\nversion: {Build.Version}\nappVersion: {Build.Version}\n",
        File.ReadAllText(Repository.PathOf("deploy/helm/trefoil/Chart.yaml")));

    [Fact]
    public async Task Info_names_the_build()
    {
        using var nodes = new EmbeddedNodes();
        var config = nodes.Config("a");
        await using var host = await nodes.StartAsync(config);

        Assert.Contains(
            $"trefoil_version:{Build.Version}\r\ntrefoil_commit:{Build.Commit}\r\ntrefoil_max_feature_level:6\r\n",
            (await EmbeddedNodes.SendAsync(config, "INFO server")).Text);
    }
}
