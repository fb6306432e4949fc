using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Xunit;

namespace Trefoil.Unit.Http;

public sealed class HostNamesTests
{
    [Theory]
    [InlineData("", true)]
    [InlineData("localhost:8086", true)]
    [InlineData("192.0.2.1:8086", true)]
    [InlineData("[::ffff:192.0.2.1]:8086", true)]
    [InlineData("trefoil.prod.svc", true)]
    [InlineData("trefoil.prod.svc.cluster.local.:8086", true)]
    [InlineData("trefoil.prod.svc.k8s.example", true)]
    [InlineData("DB1.example:80", true)]
    [InlineData("listed.example", true)]
    [InlineData("a.b.corp.example", true)]
    [InlineData("rebound.example", false)]
    [InlineData("rebound.example.", false)]
    [InlineData("notcorp.example", false)]
    [InlineData("db1.example.rebound.example", false)]
    [InlineData("127.0.0.1.rebound.example", false)]
    [InlineData("trefoil.prod.svc.rebound.example", false)]
    [InlineData("xn--.example", false)]
    public void Only_names_that_no_stranger_can_register_pass(string host, bool passes)
    {
        var names = new HostNames(
            ["listed.example:8086", "*.corp.example"], () => ["", "db1.example", "n-0.n.prod.svc.k8s.example"]);
        var request = new DefaultHttpContext().Request;
        request.Headers.Host = host;

        Assert.Equal(passes, names.Refusal(request) is null);
        Assert.Null(new HostNames(["*"], () => []).Refusal(request));
    }
}
