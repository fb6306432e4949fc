using Trefoil.KeyValue.Commands.Server;

namespace Trefoil.Node.Configuration;

/// <summary>A configuration key for a number of bytes in a range, with Redis' units.</summary>
internal sealed record SizeKey(
    string Name, string Summary, long Min, long Max,
    Func<NodeConfig, long> Get, Func<NodeConfig, long, NodeConfig> With)
    : ConfigKey(Name, Summary)
{
    public override string Form => $"{Show(Min)}..{Show(Max)}";

    public override string Default => $"\"{Show(Get(new NodeConfig()))}\"";

    /// <summary>The size in the largest unit that divides it.</summary>
    public static string Show(long bytes) =>
        bytes % (1 << 30) == 0 ? $"{bytes >> 30}gb"
        : bytes % (1 << 20) == 0 ? $"{bytes >> 20}mb"
        : bytes % (1 << 10) == 0 ? $"{bytes >> 10}kb"
        : $"{bytes}";

    public override NodeConfig? Set(NodeConfig config, string text, out string problem)
    {
        var bytes = MemoryText.TryParse(text);
        problem = bytes >= Min && bytes <= Max ? "" : $"{Name} must be a size in {Form}, not '{text}'";
        return problem.Length == 0 ? With(config, bytes!.Value) : null;
    }
}
