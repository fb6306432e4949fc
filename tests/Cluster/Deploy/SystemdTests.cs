using System.Net.Sockets;
using System.Text;
using Trefoil.Cli;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Deploy;

/// <summary>Runs what the units in deploy/systemd would run, and listens as systemd would.</summary>
public sealed class SystemdTests : IDisposable
{
    private const string Node = "systemd/trefoil.service";
    private const string Gateway = "systemd/trefoil-gateway.service";
    private const string Program = "/opt/trefoil/trefoil";

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_unit_has_started_before_its_seeds_and_reports_readiness_and_stopping()
    {
        (await Tool.TrefoilAsync("cert", "init", "127.0.0.1", "--dir", PathOf("ca"))).Ok();
        Directory.Move(PathOf("ca/127.0.0.1"), PathOf("certs"));
        File.WriteAllText(PathOf("password"), "s3cret\n");
        var (firstPort, secondPort) = (Ports.Take(5), Ports.Take(5));
        var seeds = $"TREFOIL_SEEDS=127.0.0.1:{firstPort},127.0.0.1:{secondPort}";
        using var fromFirst = Listen("first");
        using var fromGateway = Listen("gateway");
        using var first = Start(Node, "first", [seeds, .. NodePorts(firstPort)]);
        using var gateway = Start(
            Gateway, "gateway", [seeds, $"TREFOIL_RESP_PORT={Ports.Take()}", $"TREFOIL_GATEWAY_PORT={Ports.Take()}"]);

        Assert.Equal("STATUS=starting", await ReceiveAsync(fromFirst, ""));
        Assert.StartsWith("READY=1\nSTATUS=not ready: ", await ReceiveAsync(fromFirst, ""), StringComparison.Ordinal);
        Assert.StartsWith("READY=1\nSTATUS=", await ReceiveAsync(fromGateway, ""), StringComparison.Ordinal);
        await first.ExitsAsync(1, "answered 503", "health");

        // Nobody listens on this one's socket, which must not stop it.
        using var second = Start(Node, "second", [seeds, .. NodePorts(secondPort)]);
        await ReceiveAsync(fromFirst, "STATUS=ready");
        await first.ExitsAsync(0, "ready", "health");
        await gateway.ExitsAsync(0, "ready", "health", "--gateway");
        Assert.DoesNotContain("chmod", first.Log, StringComparison.Ordinal);

        await Task.WhenAll(
            gateway.StopAsync(), ReceiveAsync(fromGateway, "STOPPING=1"),
            first.StopAsync(), ReceiveAsync(fromFirst, "STOPPING=1"));
        await first.ExitsAsync(1, "did not answer", "health");
    }

    [Fact]
    [Interop]
    public async Task TLS_works_for_a_dynamic_user_who_has_no_home_directory()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "user namespaces may need root");
        (await Tool.TrefoilAsync("cert", "init", "127.0.0.1", "--dir", PathOf("ca"))).Ok();
        var port = Ports.Take(5);
        string[] asStranger = ["unshare", "--map-user=61999", "env", "-u", "HOME"];

        using var node = new DeployedServer(
            asStranger, _directory, ["TREFOIL_CERTS_DIR=ca/127.0.0.1", .. NodePorts(port)], ["start"]);

        await node.LogsAsync("ready:");
        await node.ExitsAsync(0, "PONG", "kv", "ping", "--node", $"127.0.0.1:{port}", "--cacert", "ca/ca.crt");
    }

    [Theory]
    [InlineData("backup", "archive")]
    [InlineData("backup", "check")]
    [InlineData("backup", "create")]
    [InlineData("backup", "verify")]
    [InlineData("standby", "follow")]
    public void A_backup_unit_has_valid_commands_with_the_example_environment(string noun, string verb)
    {
        var variables = DeployFiles.Values("systemd/backup.env", "BACKUP_").Select(line => line.Split('=', 2))
            .ToDictionary(pair => $"BACKUP_{pair[0]}", pair => pair[1]);
        var plain = Commands();
        variables["BACKUP_ACCESS"] = DeployFiles.Values("systemd/backup.env", "# BACKUP_ACCESS=").Single();
        var encrypted = Commands();

        Assert.Equal([noun, verb], plain[0][..2]);
        Assert.All([.. plain, .. encrypted], command => Assert.Empty(CommandLine.Root().Parse(command).Errors));
        Assert.All(encrypted, command => Assert.Contains("--key-file", command));

        // systemd makes one word of ${NAME}, and splits $NAME.
        string[][] Commands() => DeployFiles.Values($"systemd/trefoil-{noun}-{verb}.service", $"ExecStart={Program} ")
            .Select(line => line.Split(' ').SelectMany(word => word switch
            {
                ['$', '{', .. var name, '}'] => [variables[name]],
                ['$', .. var name] => variables[name].Split(' ', StringSplitOptions.RemoveEmptyEntries),
                _ => [word],
            }).ToArray()).ToArray();
    }

    [Fact]
    [Interop]
    public async Task Systemd_accepts_the_units_and_rates_them_as_hardened()
    {
        // verify insists that the program exists.
        var source = DeployFiles.PathOf("systemd");
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            var copy = PathOf(Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.WriteAllText(copy, File.ReadAllText(file).Replace(Program, Tool.Trefoil, StringComparison.Ordinal));
        }

        var (services, timers) = (Directory.GetFiles(_directory, "*.service"), Directory.GetFiles(_directory, "*.timer"));
        var verified = (await Tool.RunAsync("systemd-analyze", ["verify", .. services, .. timers])).Ok();

        Assert.Equal((7, 3), (services.Length, timers.Length));
        Assert.DoesNotContain("trefoil", verified.Output + verified.Error, StringComparison.Ordinal);
        foreach (var service in services)
        {
            (await Tool.RunAsync("systemd-analyze", "security", "--offline=true", "--threshold=20", service)).Ok();
        }
    }

    private static IEnumerable<string> NodePorts(int first) =>
        new[] { "RESP", "API", "RPC", "SWIM", "LINE_PROTOCOL" }.Select((name, i) => $"TREFOIL_{name}_PORT={first + i}");

    /// <summary>The next message that begins with <paramref name="start"/>.</summary>
    private static async Task<string> ReceiveAsync(Socket socket, string start)
    {
        using var deadline = new CancellationTokenSource(DeployedServer.Deadline);
        var buffer = new byte[4096];
        while (true)
        {
            var message = Encoding.UTF8.GetString(buffer, 0, await socket.ReceiveAsync(buffer, deadline.Token));
            if (message.StartsWith(start, StringComparison.Ordinal))
            {
                return message;
            }
        }
    }

    private Socket Listen(string name)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(PathOf($"{name}.socket")));
        return socket;
    }

    /// <summary>Uses the example configuration, whose addresses <paramref name="overrides"/> replace.</summary>
    private DeployedServer Start(string unit, string name, string[] overrides)
    {
        var credentials = Directory.CreateDirectory(PathOf($"{name}/credentials")).FullName;
        foreach (var credential in DeployFiles.Values(unit, "LoadCredential=").Select(line => line.Split(":/etc/trefoil/")))
        {
            var file = Path.Combine(credentials, credential[0]);
            File.Copy(PathOf(credential[1]), file);
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.GroupRead);
        }

        var environment = DeployFiles.Values(unit, "Environment=").SelectMany(line => line.Split(' ')).Select(variable =>
            variable.Replace("%d", credentials, StringComparison.Ordinal).Replace("%S", PathOf(name), StringComparison.Ordinal));
        var arguments = DeployFiles.Values(unit, $"ExecStart={Program} ").Single().Split(' ')
            .Select(word => word.Replace("/etc/trefoil", DeployFiles.PathOf("systemd"), StringComparison.Ordinal));
        string[] systemd = [$"CREDENTIALS_DIRECTORY={credentials}", $"NOTIFY_SOCKET={PathOf($"{name}.socket")}"];
        return new([], PathOf(name), [.. environment, .. systemd, "TREFOIL_BIND=127.0.0.1", .. overrides], arguments);
    }

    private string PathOf(string name) => Path.Combine(_directory, name);
}
