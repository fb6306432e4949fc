using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Relay;

/// <summary>The replies in a connection's output that are neither sent nor in a receipt.</summary>
/// <param name="client">Its output has checkpoints between the replies.</param>
/// <param name="delivered">The offset of the link's first reply among all of the connection's.</param>
internal sealed class UnloggedReplies(Connection client, long delivered)
{
    private readonly Queue<(long From, long To)> _checkpoints = new();
    private long _otherBytes; // of the output so far, those that are no reply
    private long _loggedTo;

    /// <summary>The number of bytes that were ever put into the output.</summary>
    public long Position => client.OutputBytes + client.Output.Length;

    /// <summary>The offset at which the replies end.</summary>
    public long End => delivered + Position - _otherBytes;

    /// <summary>Their length, at most.</summary>
    public long Length => Position - First;

    private long First => Math.Max(_loggedTo, client.OutputBytes);

    /// <summary>Nothing in the output so far is a reply.</summary>
    public void Start() => _otherBytes = _loggedTo = Position;

    /// <summary>The output from this length on is a checkpoint.</summary>
    public void LeaveOut(int mark)
    {
        DropPassed();
        _checkpoints.Enqueue((client.OutputBytes + mark, Position));
        _otherBytes += client.Output.Length - mark;
    }

    public void CopyTo(ByteWriter note, bool isLogged)
    {
        DropPassed();
        var at = First;
        foreach (var (from, to) in _checkpoints)
        {
            note.Raw(Between(at, Math.Max(at, from)));
            at = to;
        }

        note.Raw(Between(at, Position));
        _loggedTo = isLogged ? Position : _loggedTo;
    }

    private ReadOnlySpan<byte> Between(long from, long to) =>
        client.Output.Written[(int)(from - client.OutputBytes)..(int)(to - client.OutputBytes)];

    private void DropPassed()
    {
        while (_checkpoints.TryPeek(out var checkpoint) && checkpoint.To <= First)
        {
            _checkpoints.Dequeue();
        }
    }
}
