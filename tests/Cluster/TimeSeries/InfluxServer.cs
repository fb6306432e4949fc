using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>The judge: an influxd of our own on free ports, stopped with the test.</summary>
internal sealed class InfluxServer : IDisposable
{
    private readonly Process _process;
    private readonly DirectoryInfo _directory;

    private InfluxServer(Process process, DirectoryInfo directory, int port) => (_process, _directory, Client) = (process, directory, new InfluxClient(port));

    /// <summary>To speak to it.</summary>
    public InfluxClient Client { get; }

    /// <summary>Starts it with nothing in it. <paramref name="settings"/> go on from its [http] section.</summary>
    public static async Task<InfluxServer> StartAsync(string settings = "")
    {
        if (!File.Exists("/usr/bin/influxd"))
        {
            Assert.Skip("influxd is not installed: there is nothing to compare with");
        }

        var port = Ports.Take();
        var directory = Directory.CreateTempSubdirectory("trefoil-judge-");
        var file = Path.Combine(directory.FullName, "influxdb.conf");
        await File.WriteAllTextAsync(file, $"""
            reporting-disabled = true
            bind-address = "127.0.0.1:{Ports.Take()}"
            [meta]
              dir = "{directory}/meta"
            [data]
              dir = "{directory}/data"
              wal-dir = "{directory}/wal"
              query-log-enabled = false
            [http]
              bind-address = "127.0.0.1:{port}"
              log-enabled = false
            {settings}
            [monitor]
              store-enabled = false
            """);
        var process = Tool.Start("influxd", "-config", file);
        process.ErrorDataReceived += (_, _) => { };
        process.OutputDataReceived += (_, _) => { };
        process.BeginErrorReadLine();
        process.BeginOutputReadLine();
        var server = new InfluxServer(process, directory, port);
        await Eventually.See("start influxd", "an answer to /ping", server.Client.IsUpAsync, up => up, TimeSpan.FromSeconds(30));
        return server;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Client.Dispose();
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _directory.Delete(recursive: true);
    }
}
