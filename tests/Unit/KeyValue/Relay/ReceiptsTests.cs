using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Relay;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

public sealed class ReceiptsTests
{
    private readonly Receipts _receipts = new(knownAfter: 0);

    [Fact]
    public void A_noted_record_keeps_its_format_and_its_effects()
    {
        var record = RecordNote.Begin([5, 0, (byte)EffectKind.Remove, 2, (byte)'k']);
        new Receipt
        {
            Kind = NoteKind.Answered,
            Id = new(1, 2),
            Login = 3,
            Input = 300,
            Output = 5,
            Unsent = 4,
            Session = [6],
            Replies = ":1\r\n"u8,
        }.Write(record);
        var effect = new EffectReader(record.Written);

        Assert.Equal(
            "FBFF05" + "050005026B" + "01" + "010000000000000002000000" + "03000000" + "AC020504" + "0106" + "3A310D0A",
            Convert.ToHexString(record.Written));
        Assert.True(effect.Next() && effect is { Slot: 5, Kind: EffectKind.Remove, Key: [(byte)'k'] } && !effect.Next());
    }

    [Fact]
    public void A_long_connection_keeps_its_unsent_replies_and_few_others()
    {
        const int Unsent = 4000, Count = 100_000;
        for (var i = 1; i <= Count; i++)
        {
            Add(connection: 1, (ulong)i, output: 4L * i, BitConverter.GetBytes(i), Unsent);
        }

        var logged = Assert.IsType<Outcome.Logged>(Find(1, replied: (4 * Count) - Unsent));

        Assert.Equal(Enumerable.Range(Count - 999, 1000).SelectMany(BitConverter.GetBytes), logged.Replies);
        Assert.IsType<Outcome.Unknown>(Find(1, replied: (4 * Count) - (4 * Unsent)));
    }

    [Fact]
    public void A_short_receipt_continues_the_one_before_and_without_it_leaves_doubt()
    {
        var notes = new LogNotes(lastLsn: 6);
        notes.Read(7, [6, 20, (byte)'x']);
        Assert.IsType<Outcome.Unknown>(notes.Receipts.Find(new(1, 0), 0, 0, lsn: 6));

        notes.Receipts.Add(8, new() { Kind = NoteKind.Answered, Id = new(1, 0), Input = 10, Output = 1, Replies = "a"u8 });
        notes.Receipts.Tick(Receipts.GenerationMs);
        notes.Read(9, [6, 20, (byte)'b']);
        notes.Receipts.Tick(2 * Receipts.GenerationMs);

        var logged = Assert.IsType<Outcome.Logged>(notes.Receipts.Find(new(1, 0), 0, 0, lsn: 7));
        Assert.Equal((30, "6162"), (logged.Input, Convert.ToHexString(logged.Replies)));
    }

    [Fact]
    public void Beyond_their_memory_replies_are_dropped_and_their_commands_are_in_doubt()
    {
        var reply = new byte[Journal.MaxReplyBytes];
        for (var connection = 1; connection <= 200; connection++)
        {
            Add(connection, (ulong)connection, reply.Length, reply, reply.Length);
        }

        Assert.IsType<Outcome.Logged>(Find(1, replied: 0));
        Assert.IsType<Outcome.Unknown>(Find(200, replied: 0));
        Assert.IsType<Outcome.NotLogged>(Find(201, replied: 0));
    }

    [Fact]
    public void Beyond_their_number_connections_are_forgotten_and_only_later_input_is_certain()
    {
        for (var connection = 1; connection <= 200_001; connection++)
        {
            Add(connection, (ulong)connection, output: 1, [1], unsent: 1);
        }

        Assert.IsType<Outcome.Unknown>(Find(1, replied: 0));
        Assert.IsType<Outcome.Logged>(Find(100_001, replied: 0, lsn: 100_000));
    }

    [Fact]
    public void Waiting_clients_search_before_idle_ones_and_only_so_many_at_once()
    {
        var queue = new SearchQueue();
        var turns = Enumerable.Range(0, SearchQueue.MaxRunning + 3).Select(_ => new TaskCompletionSource()).ToList();
        turns[..^1].ForEach(turn => queue.Join(turn, isUrgent: false));
        queue.Join(turns[^1], isUrgent: true);
        queue.Hurry(turns[^2]);

        for (var left = 3; left >= 0; left--)
        {
            Assert.Equal(turns[^3..(^(3 - left))], turns.Where(turn => !turn.Task.IsCompleted));
            queue.Leave();
        }
    }

    private void Add(int connection, ulong lsn, long output, byte[] replies, int unsent) => _receipts.Add(
        lsn, new() { Kind = NoteKind.Answered, Id = new((ulong)connection, 0), Output = output, Replies = replies, Unsent = unsent });

    private Outcome Find(int connection, long replied, ulong lsn = 0) =>
        _receipts.Find(new((ulong)connection, 0), replied, replied, lsn);
}
