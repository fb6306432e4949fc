using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>Reads the line that answers a preamble, and keeps the checkpoints that have arrived with it.</summary>
internal sealed class PreambleReply
{
    private Memory<byte> _rest;

    /// <summary>Null if the stream ends first, or the line is no reply.</summary>
    public async Task<RespReply?> ReadAsync(Func<Memory<byte>, ValueTask<int>> read)
    {
        var (buffer, length) = (new byte[Preamble.MaxBytes], 0);
        while (length < buffer.Length && await read(buffer.AsMemory(length)) is > 0 and var count)
        {
            length += count;
            if (Array.IndexOf(buffer, (byte)'\n', 0, length) is >= 0 and var end)
            {
                var replies = new RespReplyReader();
                replies.Feed(buffer.AsSpan(0, end + 1));
                _rest = buffer.AsMemory((end + 1)..length).ToArray();
                return replies.TryRead(out var reply) ? reply : null;
            }
        }

        return null;
    }

    /// <summary>Moves bytes that came behind the line into the buffer, and returns their number.</summary>
    public int TakeRest(Memory<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _rest.Length);
        _rest[..count].CopyTo(buffer);
        _rest = _rest[count..];
        return count;
    }
}
