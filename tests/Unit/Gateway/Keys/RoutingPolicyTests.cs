using System.Text;
using Trefoil.Gateway.Keys;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Keys;

public sealed class RoutingPolicyTests
{
    [Fact]
    public void Every_command_is_treated_as_published()
    {
        var policies = new RoutingPolicies();
        var text = new StringBuilder();
        foreach (var group in policies.All.Where(pair => pair.Key.Handler is not null).ToLookup(pair => pair.Value, pair => pair.Key.Name).OrderBy(group => group.Key))
        {
            text.Append(group.Key).Append(":\n");
            foreach (var line in group.Select(name => name.Replace('|', ' ')).Order(StringComparer.Ordinal).Chunk(10))
            {
                text.Append("  ").AppendJoin(", ", line).Append('\n');
            }
        }

        Golden.Check("Gateway", "policies", text.ToString());
    }
}
