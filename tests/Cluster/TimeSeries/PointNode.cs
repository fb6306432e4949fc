using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>A node with time series on, for the tests of a class.</summary>
public sealed class PointNode : IAsyncLifetime
{
    private readonly int _port = Ports.Take();

    public PointNode()
    {
        Node = ServedNode.Create("--timeseries", "true", "--line-protocol-port", $"{_port}");
        Client = new InfluxClient(_port);
    }

    internal ServedNode Node { get; }

    internal InfluxClient Client { get; }

    public async ValueTask InitializeAsync() => await Node.StartAsync();

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        Node.Dispose();
        return ValueTask.CompletedTask;
    }
}
