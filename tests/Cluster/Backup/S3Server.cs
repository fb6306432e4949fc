using System.Diagnostics;
using System.Net.Sockets;
using Amazon.S3;
using Trefoil.Backup.Stores;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Backup;

/// <summary>SeaweedFS on loopback with one empty bucket, behind a relay that can fail. It checks signatures.</summary>
/// <remarks>
/// It answers after 3 s. Until 15 s after its start, SeaweedFS 4.18 holds back all writes of content but the first,
/// and no option shortens that. It idles meanwhile, so start it before the cluster.
/// </remarks>
internal sealed class S3Server : IAsyncDisposable
{
    public const string Bucket = "backups";
    public const string Secret = "secret-of-the-backup-user";

    // Only the first identity can make buckets, which SeaweedFS would otherwise do on the first write.
    private const string Identities = $$"""
        {"identities": [
          {"name": "admin", "credentials": [{"accessKey": "admin", "secretKey": "{{Secret}}"}], "actions": ["Admin"]},
          {"name": "lister", "credentials": [{"accessKey": "lister", "secretKey": "{{Secret}}"}], "actions": ["List"]},
          {"name": "backup", "credentials": [{"accessKey": "backup", "secretKey": "{{Secret}}"}], "actions": ["Read", "Write", "List"]}]}
        """;

    private static readonly string[] PortFlags =
    [
        "s3.port", "s3.port.grpc", "master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc",
    ];

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
    private readonly int _port = Ports.Take(PortFlags.Length);
    private readonly Process _process;
    private readonly Task<string> _log;

    private S3Server()
    {
        var identities = Path.Combine(_directory, "identities.json");
        File.WriteAllText(identities, Identities);
        _process = Tool.StartServer("weed", [
            "-logtostderr", "server", "-s3", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", $"-dir={_directory}",
            $"-s3.config={identities}", "-s3.port.iceberg=0", "-master.peers=none", "-master.electionTimeout=100ms",
            "-master.heartbeatInterval=20ms", "-master.volumeSizeLimitMB=256", "-volume.minFreeSpace=0",
            .. PortFlags.Select((flag, i) => $"-{flag}={_port + i}")]);
        _log = _process.StandardError.ReadToEndAsync();
        Relay = new Relay(_port);
    }

    public Relay Relay { get; }

    /// <summary><c>NAME=value</c> for <c>env</c>, to put before the command. Nothing inherited can lead elsewhere.</summary>
    public string[] Variables => VariablesOf(Relay.Port);

    private static string[] VariablesOf(int port) =>
    [
        $"AWS_ENDPOINT_URL=http://127.0.0.1:{port}", "AWS_ENDPOINT_URL_S3=", "AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=backup",
        $"AWS_SECRET_ACCESS_KEY={Secret}", "AWS_SESSION_TOKEN=", "AWS_EC2_METADATA_DISABLED=true", "no_proxy=127.0.0.1",
    ];

    public static string Url(string prefix) => $"s3://{Bucket}/{prefix}";

    public static async Task<S3Server> StartAsync()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        var server = new S3Server();
        try
        {
            await server.MakeBucketAsync();
            return server;
        }
        catch (Exception error)
        {
            await server.DisposeAsync();
            throw new InvalidOperationException($"weed did not start:\n{await server._log}", error);
        }
    }

    public AmazonS3Client Admin() =>
        new("admin", Secret, new AmazonS3Config { ServiceURL = $"http://127.0.0.1:{_port}", ForcePathStyle = true });

    public void BeginOutage() => Relay.Mode = RelayMode.Down;

    public void EndOutage() => Relay.Mode = RelayMode.Open;

    /// <summary>Runs the trefoil command with <see cref="Variables"/>.</summary>
    public Task<ToolResult> TrefoilAsync(params string[] arguments) => Tool.RunAsync("env", [.. Variables, Tool.Trefoil, .. arguments]);

    /// <summary>For a store in this process. <paramref name="overrides"/> replace some of <see cref="Variables"/>.</summary>
    public S3Address AddressOf(string url, params string[] overrides) => AddressAt(Relay.Port, url, overrides);

    public static S3Address AddressAt(int port, string url, params string[] overrides) => S3Address.Parse(
        url,
        name => overrides.Concat(VariablesOf(port)).Select(line => line.Split('=', 2)).FirstOrDefault(pair => pair[0] == name)?[1]);

    public async ValueTask DisposeAsync()
    {
        Relay.Dispose();
        _process.Kill();
        await _process.WaitForExitAsync();
        await _log;
        _process.Dispose();
        Directory.Delete(_directory, recursive: true);

        // It has no option to put these elsewhere.
        foreach (var socket in PortFlags.SelectMany((_, i) => Directory.GetFiles("/tmp", $"seaweedfs-*-{_port + i}.sock")))
        {
            File.Delete(socket);
        }
    }

    private async Task MakeBucketAsync()
    {
        using var admin = Admin();
        await Eventually.See("start of weed", "an open port", ListensAsync, listens => listens, TimeSpan.FromSeconds(60));
        await admin.PutBucketAsync(Bucket);
    }

    private async Task<bool> ListensAsync()
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", _port);
            return true;
        }
        catch (SocketException) when (!_process.HasExited)
        {
            return false;
        }
    }
}
