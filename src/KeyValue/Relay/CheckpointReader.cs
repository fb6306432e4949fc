using System.Buffers;

namespace Trefoil.KeyValue.Relay;

/// <summary>Separates a primary's checkpoints from its replies, however the stream is cut into reads.</summary>
/// <param name="token">Marks the checkpoints.</param>
/// <param name="silent">The number of commands at the start of the input that get no reply.</param>
internal sealed class CheckpointReader(byte[] token, int silent = 0)
{
    private readonly ArrayBufferWriter<byte> _partial = new();
    private byte[] _script = [];

    /// <summary>The number of checkpoints so far, without those that only raise the LSN.</summary>
    public long Count { get; private set; }

    public Checkpoint Newest { get; private set; } = new(CheckpointKind.Movable, 0, silent, 0);

    /// <summary>The newest checkpoint; null if replies have followed it.</summary>
    public Checkpoint? Last => Delivered == Replied ? Newest : null;

    /// <summary>The number of reply bytes before the newest checkpoint.</summary>
    public long Replied { get; private set; }

    /// <summary>The number of reply bytes in all.</summary>
    public long Delivered { get; private set; }

    /// <summary>The highest LSN that the primary has named.</summary>
    public ulong Lsn { get; private set; }

    /// <summary>The commands that rebuild the session as of <see cref="Newest"/>.</summary>
    public ReadOnlySpan<byte> Script => _script;

    /// <summary>Returns the replies among these bytes. What may begin a checkpoint is kept for the next call.</summary>
    /// <exception cref="InvalidDataException">A checkpoint is malformed.</exception>
    public byte[] Take(ReadOnlySpan<byte> bytes)
    {
        var wasPartial = _partial.WrittenCount > 0;
        if (wasPartial)
        {
            _partial.Write(bytes);
            bytes = _partial.WrittenSpan;
        }

        var (replies, length) = (Array.Empty<byte>(), bytes.Length);
        for (var more = true; more && !bytes.IsEmpty;)
        {
            var count = bytes.IndexOf(token) is var at and >= 0 ? at : bytes.Length - TokenPrefixAtEnd(bytes);
            if (count > 0)
            {
                replies = replies.Length == 0 ? bytes[..count].ToArray() : [.. replies, .. bytes[..count]];
                Delivered += count;
                bytes = bytes[count..];
            }

            more = TryRead(ref bytes);
        }

        if (!wasPartial || bytes.Length < length)
        {
            var rest = wasPartial ? bytes.ToArray() : bytes;
            _partial.ResetWrittenCount();
            _partial.Write(rest);
        }

        return replies;
    }

    /// <summary>At the end of the stream: the bytes of a binary reply that looked like the start of a token.</summary>
    public byte[] Finish() =>
        Last is null && _partial.WrittenCount < token.Length ? _partial.WrittenSpan.ToArray() : [];

    private bool TryRead(ref ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < Checkpoint.HeaderBytes)
        {
            return false;
        }

        var next = Checkpoint.Read(bytes[..Checkpoint.HeaderBytes]);
        var isRefresh = next.Kind == CheckpointKind.Refresh;
        if (next is not { Kind: <= CheckpointKind.Refresh, Silent: >= 0, ScriptBytes: >= -1 }
            || (next.Answered < Newest.Answered && !isRefresh))
        {
            throw new InvalidDataException("The primary sent a malformed checkpoint.");
        }

        var rest = bytes[Checkpoint.HeaderBytes..];
        if (rest.Length < next.ScriptBytes)
        {
            return false;
        }

        _script = next.ScriptBytes < 0 ? _script : rest[..next.ScriptBytes].ToArray();
        bytes = rest[Math.Max(0, next.ScriptBytes)..];
        Lsn = Math.Max(Lsn, next.Lsn);
        if (!isRefresh)
        {
            (Newest, Replied) = (next, Delivered);
            Count++;
        }

        return true;
    }

    private int TokenPrefixAtEnd(ReadOnlySpan<byte> bytes)
    {
        var length = Math.Min(token.Length - 1, bytes.Length);
        while (length > 0 && !bytes.EndsWith(token.AsSpan(0, length)))
        {
            length--;
        }

        return length;
    }
}
