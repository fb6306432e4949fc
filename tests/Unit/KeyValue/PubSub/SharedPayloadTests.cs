using Trefoil.KeyValue.Output;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Wire.Resp;
using Xunit;

namespace Trefoil.Unit.KeyValue.PubSub;

/// <summary>The messages of several patterns share a long payload.</summary>
public sealed class SharedPayloadTests
{
    [Fact]
    public void A_payload_is_held_once_and_sent_for_each_pattern()
    {
        using var publisher = new RespSession();
        using var subscriber = publisher.Another();
        var patterns = Enumerable.Range(10, 50).Select(i => $"[c{i}]").ToList();
        var payload = new string('x', 100_000);
        subscriber.Call(["PSUBSCRIBE", .. patterns]);

        Assert.Equal(":50\r\n", publisher.Call("PUBLISH", "c", payload));

        var budget = publisher.Server.Member.Group.Output;
        Assert.InRange(budget.Bytes, payload.Length, 2 * payload.Length);
        subscriber.Client.TakeMail();
        Assert.Equal(
            string.Concat(patterns.Select(pattern => RespSession.Encode("pmessage", pattern, "c", payload))),
            subscriber.Send(""));
        subscriber.Client.ReportOutput();
        Assert.Equal(0, budget.Bytes);
    }

    [Fact]
    public void Nothing_may_be_written_between_a_message_and_its_tail()
    {
        var inbox = new Inbox(new OutputBudget());
        var message = new SharedMessage(new byte[10], new(new byte[100]));
        using var output = new RespWriter();
        Assert.True(inbox.Add(message.Bytes, message));

        Assert.False(inbox.MoveTo(output, 50));
        Assert.Equal((10, true), (output.Length, inbox.IsInsideMessage));
        Assert.True(inbox.MoveTo(output, 200));
        Assert.Equal((110, false), (output.Length, inbox.IsInsideMessage));
    }
}
