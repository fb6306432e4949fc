using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

/// <summary>What ordinary and local connections are shown in standalone mode.</summary>
public sealed class PresentationTests : IDisposable
{
    private readonly RespSession _session = new();

    public PresentationTests() => _session.Cluster.SetStandalone(true);

    public void Dispose() => _session.Dispose();

    [Theory]
    [InlineData("CLUSTER SLOTS")]
    [InlineData("CLUSTER INFO")]
    [InlineData("CLUSTER FAILOVER")]
    [InlineData("ASKING")]
    public void Cluster_commands_are_refused_as_by_a_plain_redis(string command) =>
        Assert.Equal("-ERR This instance has cluster support disabled\r\n", _session.Call(command));

    [Theory]
    [InlineData("READONLY")]
    [InlineData("READWRITE")]
    public void The_read_modes_are_accepted_as_by_a_plain_valkey(string command) =>
        Assert.Equal("+OK\r\n", _session.Call(command));

    [Fact]
    public void An_ordinary_connection_sees_a_plain_redis_and_cannot_change_that()
    {
        Assert.Contains("mode\r\n$10\r\nstandalone", _session.Call("HELLO"));
        Assert.StartsWith("-ERR TREFOIL.LOCAL must be the first", _session.Call("TREFOIL.LOCAL"));
        Assert.Contains("redis_mode:standalone", _session.Call("INFO server"));
        Assert.EndsWith("# Cluster\r\ncluster_enabled:0\r\n\r\n", _session.Call("INFO cluster"));
        Assert.EndsWith("\r\nno\r\n", _session.Call("CONFIG GET cluster-enabled"));
    }

    [Theory]
    [InlineData("*1\r\n$13\r\nTREFOIL.LOCAL\r\n")]
    [InlineData("trefoil.local\r\n")]
    [InlineData("Trefoil.Local\n")]
    public void A_local_connection_sees_the_cluster_and_needs_no_login_to_ask(string opening)
    {
        _session.Server.Guard.SetPassword("secret");
        using var local = _session.Another();

        Assert.Equal("", local.Send(opening[..^1]));
        Assert.Equal("+OK\r\n", local.Send(opening));

        Assert.StartsWith("-NOAUTH", local.Call("CLUSTER SLOTS"));
        local.Call("AUTH secret");
        Assert.StartsWith("*1\r\n", local.Call("CLUSTER SLOTS"));
        Assert.Contains("cluster_enabled:1\r\ncluster_standalone:1", local.Call("INFO cluster"));
    }
}
