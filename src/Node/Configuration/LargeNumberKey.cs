using System.Globalization;

namespace Trefoil.Node.Configuration;

/// <summary>A configuration key for a count that may need 64 bits.</summary>
internal sealed record LargeNumberKey(
    string Name, string Summary, Func<NodeConfig, long> Get, Func<NodeConfig, long, NodeConfig> With)
    : ConfigKey(Name, Summary)
{
    public override string Form => "0..";

    public override string Default => Get(new NodeConfig()).ToString(CultureInfo.InvariantCulture);

    public override NodeConfig? Set(NodeConfig config, string text, out string problem)
    {
        var isNumber = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value);
        problem = isNumber ? "" : $"{Name} must be a whole number from 0 on, not '{text}'";
        return isNumber ? With(config, value) : null;
    }
}
