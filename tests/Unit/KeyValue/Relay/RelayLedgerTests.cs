using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Relay;
using Trefoil.Wire.Resp;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

public sealed class RelayLedgerTests
{
    private const ulong Epoch = 7;
    private const string Script = "SELECT 3\r\n";
    private const string First = "INCR a\r\n";
    private const string Second = "INCR b\r\n";

    private readonly byte[] _token = Checkpoint.NewToken();
    private readonly RelayLedger _ledger;

    public RelayLedgerTests() =>
        _ledger = new(new KeepRequest(_token, Silent: 2, After: 0), new(Epoch, 0), TimeProvider.System);

    [Theory]
    [InlineData(false, Epoch)]
    [InlineData(true, 0)]
    public void An_idle_client_is_kept_but_not_by_the_primary_that_closed_it(bool wasStopped, ulong after)
    {
        Send(First);
        Assert.Equal(":1\r\n", Receive(":1\r\n", CheckpointKind.Movable, First.Length));

        var move = Assert.IsType<LinkEnd.Move>(_ledger.Decide(wasStopped));

        Assert.Equal(LinkState.Idle, _ledger.State);
        Assert.Equal((Script, 1, after), (TextOf(move.Input), move.Keep.Silent, move.Keep.After));
    }

    /// <summary>Else the client would get their replies, and take them for those of its next commands.</summary>
    [Fact]
    public void The_commands_that_rebuild_a_session_stay_silent_if_the_link_ends_before_they_are_sent()
    {
        _ledger.Received([]);

        var move = Assert.IsType<LinkEnd.Move>(_ledger.Decide(wasStopped: false));

        Assert.Equal(("", 2), (TextOf(move.Input), move.Keep.Silent));
    }

    [Fact]
    public void A_client_that_was_handed_back_resends_exactly_its_unanswered_input()
    {
        Send(First + Second);
        Receive(":1\r\n", CheckpointKind.Final, First.Length);

        var resend = Assert.IsType<LinkEnd.Move>(_ledger.Decide(wasStopped: false));

        Assert.Equal((LinkState.HandedBack, Script + Second), (_ledger.State, TextOf(resend.Input)));
    }

    [Fact]
    public void A_client_with_an_unanswered_command_is_closed()
    {
        Send(First + Second);
        Receive(":1\r\n", CheckpointKind.Movable, First.Length);

        AssertClosed(LinkState.InFlight);
    }

    [Fact]
    public void A_client_that_may_have_got_half_a_reply_is_closed()
    {
        Send(First);
        _ledger.Received(":1"u8);

        AssertClosed(LinkState.InFlight);
    }

    [Fact]
    public void A_client_whose_session_cannot_move_is_closed()
    {
        Send(First);
        Receive(":1\r\n", CheckpointKind.Pinned, First.Length);

        AssertClosed(LinkState.Pinned);
    }

    [Fact]
    public void A_client_whose_unanswered_input_was_too_large_to_keep_is_closed()
    {
        Send(First);
        _ledger.Sending(new byte[Trefoil.KeyValue.Relay.Session.MaxMovedBytes]);
        Receive("", CheckpointKind.Final, answered: 0);

        AssertClosed(LinkState.HandedBack);
    }

    [Fact]
    public void Without_checkpoints_replies_pass_unchanged_and_the_client_is_closed()
    {
        var ledger = new RelayLedger(keep: null, default, TimeProvider.System);

        Assert.Equal(_token, ledger.Received(_token));
        Assert.Equal((LinkState.Untracked, new LinkEnd.Close()), (ledger.State, ledger.Decide(wasStopped: false)));
    }

    [Theory]
    [InlineData("Direct", true, false, false, "Move")]
    [InlineData("Direct", false, true, false, "Close")]
    [InlineData("Incoming", true, false, true, "HandBack")]
    [InlineData("Incoming", true, true, false, "Close")]
    [InlineData("Incoming", false, true, true, "Close")]
    [InlineData("Replica", true, true, false, "Move")]
    [InlineData("Replica", true, false, false, "Close")]
    [InlineData("Cluster", true, true, false, "Close")]
    public void A_client_of_a_former_primary_leaves_by_its_route(
        string route, bool mayKeep, bool wasHandedOver, bool hasCheckpoints, string kind) =>
        Assert.Equal(kind, $"{new Departure(Enum.Parse<RouteState>(route), mayKeep, wasHandedOver, hasCheckpoints).Kind}");

    private static string TextOf(byte[] bytes) => Encoding.ASCII.GetString(bytes);

    private void Send(string input) => _ledger.Sending(Encoding.ASCII.GetBytes(input));

    private string Receive(string replies, CheckpointKind kind, long answered)
    {
        using var bytes = new RespWriter();
        bytes.Raw(Encoding.ASCII.GetBytes(replies));
        new Checkpoint(kind, answered, Silent: 1, Script.Length).Write(bytes, _token);
        bytes.Raw(Encoding.ASCII.GetBytes(Script));
        return TextOf(_ledger.Received(bytes.Written));
    }

    private void AssertClosed(LinkState state)
    {
        Assert.Equal(state, _ledger.State);
        Assert.IsType<LinkEnd.Close>(_ledger.Decide(wasStopped: false));
        Assert.IsType<LinkEnd.Close>(_ledger.Decide(wasStopped: true));
    }
}
