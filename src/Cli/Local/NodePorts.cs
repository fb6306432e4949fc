using Trefoil.Node.Configuration;

namespace Trefoil.Cli.Local;

/// <summary>
/// The ports of node <paramref name="Index"/> (from 1) of a local cluster with base port <paramref name="Base"/>.
/// </summary>
internal readonly record struct NodePorts(int Base, int Index)
{
    /// <summary>The kinds of port lie 100 apart, so a local cluster has room for 99 nodes.</summary>
    public const int MostNodes = 99;

    /// <summary>The highest base whose last port (line protocol of node 99) is still a port.</summary>
    public const int HighestBase = 65535 - 500 - MostNodes;

    /// <summary>In place of a base: node 1 has the default ports, and the others follow it.</summary>
    public const int Defaults = 0;

    /// <summary>The four default ports other than RESP and line protocol are adjacent.</summary>
    private const int BlockStep = 10;
    private const int DefaultSentinel = 26379;

    private static readonly NodeConfig Default = new();

    public int Resp => At(0, Default.RespPort, step: 1);

    public int Api => At(100, Default.ApiPort, BlockStep);

    public int Gateway => At(200, Default.GatewayPort, BlockStep);

    public int Rpc => At(300, Default.RpcPort, BlockStep);

    public int Swim => At(400, Default.SwimPort, BlockStep);

    public int LineProtocol => At(500, Default.LineProtocolPort, step: 1);

    /// <summary>Only the demo opens it, and the data port that follows from it.</summary>
    public int Sentinel => At(600, DefaultSentinel, step: 1);

    public IReadOnlyList<(string Key, int Port)> OfSentinel =>
        [("sentinel_port", Sentinel), ("sentinel_data_port", Sentinel + SentinelSettings.DataPortOffset)];

    /// <summary>Of the further key members in a sharded demo, which has no use for Sentinel's ports.</summary>
    public IEnumerable<int> Members => OfSentinel.Select(each => each.Port);

    /// <summary>The configuration key of each port that every node has, and the port.</summary>
    public IReadOnlyList<(string Key, int Port)> All =>
    [
        ("resp_port", Resp), ("api_port", Api), ("gateway_port", Gateway),
        ("rpc_port", Rpc), ("swim_port", Swim), ("line_protocol_port", LineProtocol),
    ];

    private int At(int offset, int byDefault, int step) =>
        Base == Defaults ? byDefault + (step * (Index - 1)) : Base + offset + Index;
}
