using Trefoil.Client;
using Trefoil.Gateway.Keys;
using Trefoil.Unit.Client;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Keys;

public sealed class NodeLoginTests
{
    [Fact]
    public async Task A_node_that_takes_ten_seconds_to_hash_a_password_is_not_unreachable()
    {
        var (clock, logins) = (new FakeClock(), 0);
        await using var node = new ScriptedNode(command =>
        {
            if (command[0] == "AUTH" && logins++ == 0)
            {
                clock.Advance(TimeSpan.FromSeconds(10));
            }

            return command[0] == "TREFOIL.RIGHTS" ? ScriptedNode.AllRights : "+OK\r\n";
        });
        await using var guide = new ClusterClient([node.Address], new(), clock);
        await using var login = new NodeLogin(
            guide, [node.Address], new() { User = "ann", Password = () => "right" }, sharesGuide: false, clock);

        Assert.Equal(Verdict.Accepted, await login.CheckAsync());
    }
}
