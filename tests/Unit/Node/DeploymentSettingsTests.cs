using System.Text.RegularExpressions;
using Trefoil.Node.Configuration;
using Trefoil.Node.Lifetime;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>What a node meets in a container, and the settings that deploy/ shows.</summary>
public sealed partial class DeploymentSettingsTests
{
    private const string Service = """
        TREFOIL_SERVICE_HOST=10.0.0.1 TREFOIL_SERVICE_PORT=6379 TREFOIL_SERVICE_PORT_REDIS=6379
        TREFOIL_PORT=tcp://10.0.0.1:6379 TREFOIL_PORT_6379_TCP=tcp://10.0.0.1:6379 TREFOIL_PORT_6379_TCP_PROTO=tcp
        TREFOIL_PORT_18183_UDP_PORT=18183 TREFOIL_PORT_6379_TCP_ADDR=10.0.0.1
        TREFOIL_GATEWAY_SERVICE_HOST=10.0.0.2 TREFOIL_GATEWAY_PORT=tcp://10.0.0.2:6379
        """;

    [Theory]
    [InlineData("TREFOIL_ZONE=a", 18181)]
    [InlineData("TREFOIL_GATEWAY_PORT=80", 80)]
    public void The_variables_of_Kubernetes_Services_are_not_settings(string more, int gatewayPort)
    {
        var config = Load($"{Service} {more}", out var problems);

        Assert.Empty(problems);
        Assert.Equal(gatewayPort, config!.GatewayPort);
    }

    [Theory]
    [InlineData($"{Service} TREFOIL_PORT=6379")]
    [InlineData($"{Service} TREFOIL_SEED=a:1")]
    [InlineData("TREFOIL_SERVICE_PORT=6379")]
    [InlineData("TREFOIL_API_PORT=tcp://10.0.0.1:80")]
    public void A_wrong_setting_that_resembles_them_is_refused(string variables)
    {
        Assert.Null(Load(variables, out var problems));
        Assert.Single(problems);
    }

    [Theory]
    [InlineData("10.1.2.3/0", "0.0.0.0")]
    [InlineData("fd00::5/0", "::")]
    [InlineData("10.1.2.3", "10.1.2.3")]
    public void A_pod_binds_every_address_of_its_own_family(string bind, string bound) =>
        Assert.Equal(bound, Load($"TREFOIL_BIND={bind}", out _)!.Bind);

    [Fact]
    public void Long_machine_names_become_zones_that_fit_and_differ()
    {
        string ZoneOf(string name) => Load($"TREFOIL_ZONE={name}", out _)!.Zone;
        var (longest, stem) = (new string('z', 64), "a" + new string('ü', 120));

        Assert.Equal(longest, ZoneOf(longest));
        Assert.Matches("^aü{23}-[0-9a-f]{16}$", ZoneOf(stem + "1"));
        Assert.NotEqual(ZoneOf(stem + "1"), ZoneOf(stem + "2"));
    }

    [Fact]
    public void The_example_environment_has_valid_settings_even_in_comments()
    {
        var text = File.ReadAllText(Repository.PathOf("deploy/.env.example"));

        var config = Load(string.Join(' ', Assignment().Matches(text)), out var problems);

        Assert.Empty(problems);
        Assert.Equal(3, config!.Seeds.Count);
    }

    [Theory]
    [InlineData("node")]
    [InlineData("gateway")]
    public void An_example_configuration_has_valid_settings_even_in_comments(string server)
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, CommentMark().Replace(File.ReadAllText(Repository.PathOf($"deploy/systemd/{server}.toml")), ""));

        var config = ConfigLoader.Load(
            path, new Dictionary<string, string>(), [], out var problems, server == "node" ? null : ConfigKeys.OfGateway);

        File.Delete(path);
        Assert.Empty(problems);
        Assert.Equal(7000, config!.ShutdownDelayMs);
    }

    [Fact]
    public void The_root_of_a_new_volume_can_be_the_data_directory()
    {
        var volume = Directory.CreateTempSubdirectory("trefoil-test-");
        volume.CreateSubdirectory("lost+found");

        DataDirectory.Open(volume.FullName, out var failure)?.Dispose();

        volume.Delete(recursive: true);
        Assert.Null(failure);
    }

    private static NodeConfig? Load(string assignments, out IReadOnlyList<string> problems)
    {
        var environment = new Dictionary<string, string>();
        foreach (var parts in assignments.Split(' ', '\n').Select(assignment => assignment.Split('=', 2)))
        {
            environment[parts[0]] = parts[1];
        }

        return ConfigLoader.Load(null, environment, [], out problems);
    }

    [GeneratedRegex(@"(?<=^#?)\w+=\S*", RegexOptions.Multiline)]
    private static partial Regex Assignment();

    [GeneratedRegex(@"^# (?=\w+ = )", RegexOptions.Multiline)]
    private static partial Regex CommentMark();
}
