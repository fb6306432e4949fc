using Trefoil.KeyValue.Output;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Output;

/// <summary>Which clients wait and which are closed at a bound of 10 MiB.</summary>
public sealed class OutputBudgetTests
{
    private const int MiB = 1 << 20;

    private readonly OutputBudget _budget = new() { Limit = 10 * MiB };
    private readonly FakeClock _clock = new();
    private readonly List<string> _evicted = [];

    [Fact]
    public void A_stalled_client_goes_before_larger_ones_that_read()
    {
        var (reading, _) = (Buffer("reading", 6), Buffer("stalled", 3));
        _clock.Advance(TimeSpan.FromSeconds(5));
        reading.Account.Progressed();

        Buffer("new", 7);
        Assert.Empty(_evicted);
        Buffer("another", 2);

        Assert.Equal(["stalled"], _evicted);
    }

    [Fact]
    public void The_largest_reply_gives_way_to_the_next_once_it_is_not_read()
    {
        Buffer("stalled", 100);
        _clock.Advance(TimeSpan.FromSeconds(5));
        TickTwice();
        Assert.Empty(_evicted);

        Buffer("new", 50);

        Assert.Equal(["stalled"], _evicted);
    }

    [Fact]
    public void A_shared_message_counts_until_its_last_holder_is_closed()
    {
        Client[] stalled = [new("a", this), new("b", this), new("c", this)];
        var message = new SharedMessage(new byte[8 * MiB]);
        Array.ForEach(stalled, client => client.Account.Post(message.Bytes, message));
        _budget.Enforce();
        Assert.Empty(_evicted);
        _clock.Advance(TimeSpan.FromSeconds(5));

        var prompt = new Client("prompt", this);
        prompt.Account.Post(new byte[3 * MiB]);
        _budget.Enforce();

        Assert.Equal(["a", "b", "c"], _evicted.Order());
        prompt.Account.Close();
        Assert.Equal(0, _budget.Bytes);
    }

    [Fact]
    public void Large_replies_take_turns_and_clients_that_read_stay()
    {
        var (first, _) = (Buffer("first", 20), Buffer("second", 20));
        Client[] waiting = [new("a", this), new("b", this)];
        var turns = Array.ConvertAll(waiting, AwaitTurn);
        TickTwice();
        Assert.Equal([false, false], turns.Select(turn => turn.IsCompleted));

        first.Account.Report(0);
        Assert.Equal([true, false], turns.Select(turn => turn.IsCompleted));
        waiting[0].Account.EndTurn();

        Assert.True(waiting[1].Account.HasTurn);
        Assert.Empty(_evicted);
    }

    [Fact]
    public void Stalled_clients_below_the_limit_are_closed_only_for_a_client_that_waits()
    {
        _ = (Buffer("a", 8), Buffer("b", 7));
        _clock.Advance(TimeSpan.FromSeconds(5));
        TickTwice();
        Assert.Empty(_evicted);

        var turn = AwaitTurn(new("waiting", this));
        TickTwice();

        Assert.Equal(["a", "b"], _evicted);
        Assert.True(turn.IsCompleted);
    }

    [Fact]
    public void A_turn_passes_on_when_its_client_is_closed_or_stuck()
    {
        Client[] waiting = [new("closed", this), new("stuck", this), new("last", this)];
        var turns = Array.ConvertAll(waiting, AwaitTurn);
        waiting[0].Account.Close();
        Assert.Equal([true, true, false], turns.Select(turn => turn.IsCompleted));

        _clock.Advance(TimeSpan.FromSeconds(5));
        TickTwice();

        Assert.Equal([false, false, true], waiting.Select(client => client.Account.HasTurn));
    }

    [Fact]
    public void Output_that_did_not_wait_costs_only_its_own_clients()
    {
        _ = (Buffer("first", 20), Buffer("second", 20));
        Buffer("within the margin", 2);
        Assert.Empty(_evicted);

        Buffer("beyond it", 4);

        Assert.Equal(["beyond it"], _evicted);
    }

    [Fact]
    public void A_pause_of_the_server_makes_no_reader_stalled()
    {
        Client[] readers = [Buffer("a", 20), Buffer("b", 20)];
        _clock.Advance(TimeSpan.FromSeconds(5));

        _budget.Tend();
        Array.ForEach(readers, reader => reader.Account.Progressed());
        _budget.Tend();

        Assert.Empty(_evicted);
    }

    private static Task AwaitTurn(Client client) =>
        client.Account.RoomAsync(OutputPressure.High, TaskCreationOptions.None);

    /// <summary>One tick finds the stalled clients, and the next closes them.</summary>
    private void TickTwice()
    {
        _budget.Tend();
        _budget.Tend();
    }

    private Client Buffer(string name, int mebibytes)
    {
        var client = new Client(name, this);
        client.Account.Report(mebibytes * MiB);
        TickTwice();
        return client;
    }

    private sealed class Client(string name, OutputBudgetTests test) : IOutputClient
    {
        public OutputAccount Account => field ??= new(test._budget, this, test._clock);

        public long Pending => Account.Buffered + Account.Inbox.Bytes;

        public void Evict()
        {
            test._evicted.Add(name);
            Account.Close();
        }
    }
}
