using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Deploy;

[Interop]
[Trait(Soak.Trait, Soak.Only)]
[Collection(FaultLane.Name)]
public sealed class KubernetesTests
{
    [Fact]
    public async Task The_chart_installs_upgrades_only_a_whole_cluster_and_grows_to_five_shards()
    {
        await using var lab = await NetworkLab.CreateAsync(12);
        using var cluster = new Kubernetes(lab);
        await cluster.StartAsync(machines: 5);
        var optional = await Release.TemplateAsync(
            "image.repository=x,gateway.enabled=true,backup.enabled=true,backup.archive=true,backup.existingClaim=b");
        await cluster.CreateAsync(optional.Ok().Output, "--dry-run=server");

        (await HelmAsync("install", "image.repository=example/trefoil,tls.enabled=true")).Ok();
        using var pods = new PodLab(new(await cluster.ListAsync("Secret")), lab);
        var secrets = await SecretsAsync();
        var kubelet = new Kubelet(cluster, pods);
        await kubelet.UntilAsync("three ready", () => kubelet.Ready == 3);
        await ExecAsync("all is well", "cluster", "check", "--wait");
        await ExecAsync("OK", "kv", "set", "greeting", "hello");

        kubelet.Servers["trefoil-0"].Kill();
        await kubelet.UntilAsync("two ready", () => kubelet.Ready == 2);
        var refused = await UpgradeAsync("settings.shards=auto");
        Assert.Contains("pre-upgrade hooks failed", refused.Error, StringComparison.Ordinal);
        Assert.Contains("waiting: trefoil-0.", Assert.Single(kubelet.Jobs).Output, StringComparison.Ordinal);
        Assert.Empty(kubelet.Stops);
        await ExecAsync("11", "kv", "append", "greeting", " again");

        kubelet.Servers.Remove("trefoil-0");
        await kubelet.UntilAsync("three ready", () => kubelet.Ready == 3);
        (await UpgradeAsync("settings.shards=auto", "--wait")).Ok();
        (await UpgradeAsync("replicas=5", "--wait")).Ok();
        Assert.Equal([("trefoil-2", 2), ("trefoil-1", 2), ("trefoil-0", 2)], kubelet.Stops);
        Assert.Equal(secrets, await SecretsAsync());
        var machines = (await cluster.ListAsync("Pod")).Select(pod => $"{pod["spec"]!["nodeName"]}");
        Assert.Equal(5, machines.Distinct().Count());

        await ExecAsync("done", "cluster", "manage", "--shards", "auto");
        await ExecAsync("5 primaries", "cluster", "status");
        await ExecAsync("all is well", "cluster", "check", "--wait");
        await ExecAsync("hello again", "kv", "get", "greeting");

        // Without the check, nothing keeps Kubernetes from stopping a second pod.
        kubelet.Servers["trefoil-0"].Kill();
        await kubelet.UntilAsync("four ready", () => kubelet.Ready == 4);
        (await UpgradeAsync("settings.log_level=warn", "--no-hooks")).Ok();
        await kubelet.UntilAsync("a further stop", () => kubelet.Stops.Count > 3);
        Assert.Equal(("trefoil-4", 3), kubelet.Stops[3]);

        Task<ToolResult> HelmAsync(string verb, string values, params string[] options) =>
            cluster.RunAsync(["helm", verb, Release.Name, Release.Chart, "--set", values, .. options]);

        Task<ToolResult> UpgradeAsync(string values, params string[] options) =>
            kubelet.DuringAsync(HelmAsync("upgrade", values, ["--reset-then-reuse-values", .. options]));

        Task ExecAsync(string output, params string[] arguments) => kubelet.Servers["trefoil-1"]
            .ExitsAsync(0, output, [.. arguments, "--certs-dir", pods.RootOf("trefoil-1") + "/etc/trefoil/certs"]);

        async Task<string> SecretsAsync() => (await cluster.RunAsync(
            "kubectl", "get", "secrets", "trefoil-auth", "trefoil-tls", "-o", "jsonpath={.items[*].data}")).Ok().Output;
    }
}
