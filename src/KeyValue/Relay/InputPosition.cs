namespace Trefoil.KeyValue.Relay;

/// <summary>How far a connection's input has run, as offsets that count over all its links.</summary>
internal sealed class InputPosition(long origin)
{
    /// <summary>The offset of the first byte that this node has got.</summary>
    public long Origin { get; } = origin;

    /// <summary>It moves on after each batch of commands.</summary>
    public long Consumed { get; set; } = origin;

    public long CommandStart { get; private set; }

    public long CommandEnd { get; private set; }

    /// <summary>Where the MULTI of the open transaction begins.</summary>
    public long TransactionStart { get; private set; }

    /// <summary>The number of commands from that MULTI on.</summary>
    public int Queued { get; private set; }

    /// <summary>Notes the next command, by its place in the batch.</summary>
    public void Begin(int from, int to) => (CommandStart, CommandEnd) = (Consumed + from, Consumed + to);

    public void Answered(bool isInTransaction)
    {
        Queued = isInTransaction ? Queued + 1 : 0;
        TransactionStart = Queued == 1 ? CommandStart : TransactionStart;
    }
}
