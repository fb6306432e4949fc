using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Limits;

[Interop]
public sealed class StockPipelineTests
{
    private const string Script = """
        import sys, redis
        for port in sys.argv[1:]:
            pipeline = redis.Redis("127.0.0.1", int(port), socket_timeout=20).pipeline(transaction=False)
            for _ in range(4000):
                pipeline.set("k", "v" * 10000).get("k")
            print(pipeline.execute() == [True, b"v" * 10000] * 4000)
        """;

    [Fact]
    public async Task Redis_py_writes_a_whole_pipeline_before_it_reads_from_a_node_or_a_gateway()
    {
        using var node = new LimitedProcess();
        using var gateway = new LimitedProcess();
        Assert.Null(await node.StartNodeAsync(":", LimitedProcess.KeysOnly));
        Assert.Null(await gateway.StartGatewayAsync(":", node));

        var result = await Tool.RunAsync("/usr/bin/python3", "-c", Script, $"{node.RespPort}", $"{gateway.RespPort}");

        Assert.Equal("True\nTrue\n", result.Ok().Output);
    }
}
