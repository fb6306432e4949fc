using System.Net;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.Node.Configuration;
using Xunit;

namespace Trefoil.Unit.Http;

public sealed class TrustedProxiesTests
{
    [Theory]
    [InlineData("10.0.0.5", "192.0.2.1", "192.0.2.1")]
    [InlineData("::ffff:10.0.0.5", "192.0.2.1:4000", "192.0.2.1")]
    [InlineData("fd00::1", "2001:db8::1", "2001:db8::1")]
    [InlineData("10.0.0.6", "192.0.2.1", "10.0.0.6")]
    [InlineData("10.0.0.5", "198.51.100.1, 192.0.2.1", "192.0.2.1")]
    [InlineData("10.0.0.5", "198.51.100.1|192.0.2.1, 10.1.2.3", "192.0.2.1")]
    [InlineData("10.0.0.5", "10.1.2.3", "10.1.2.3")]
    [InlineData("10.0.0.5", "192.0.2.1, unknown", "10.0.0.5")]
    [InlineData("10.0.0.5", ",", "10.0.0.5")]
    [InlineData("10.0.0.5", "", "10.0.0.5")]
    public void The_client_is_the_last_hop_that_is_not_trusted(string peer, string headers, string expected)
    {
        var context = new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse(peer) } };
        context.Request.Headers["X-Forwarded-For"] = headers.Split('|');

        var client = new TrustedProxies(["10.0.0.5", "10.1.0.0/16", "fd00::/8"]).ClientOf(context);

        Assert.Equal(IPAddress.Parse(expected), client);
        Assert.Equal(IPAddress.Parse(peer), new TrustedProxies([]).ClientOf(context));
    }

    [Theory]
    [InlineData("proxy.example")]
    [InlineData("10")]
    [InlineData("10.0.0.0/33")]
    [InlineData("10.0.0.5:443")]
    [InlineData("*")]
    public void The_setting_takes_only_addresses_and_networks(string wrong)
    {
        Assert.Null(ConfigKeys.Find("trusted_proxies")!.Set(new(), $"::1, {wrong}", out var problem));
        Assert.EndsWith($"not '{wrong}'", problem, StringComparison.Ordinal);
    }
}
