using Trefoil.Wire;

namespace Trefoil.Gateway.Keys;

/// <summary>Received bytes that commands point into until they are answered. Goes back to the pool with its last user.</summary>
internal sealed class Block(int bytes)
{
    private int _users = 1;

    public byte[] Bytes { get; } = Buffers.Rent(bytes);

    /// <summary>Only the buffer that receives into it uses it.</summary>
    public bool IsFree => Volatile.Read(ref _users) == 1;

    public void Hold() => Interlocked.Increment(ref _users);

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            Buffers.Return(Bytes);
        }
    }
}

/// <summary>What a client has sent and the gateway has not taken, contiguous. What was taken stays where it is: nothing is copied per command.</summary>
internal sealed class QueryBuffer : IDisposable
{
    private const int BlockBytes = 16 * 1024;
    private const int LeastRoom = 4 * 1024;
    private const int KeptBytes = 4 * 1024 * 1024;

    private int _start;
    private int _end;

    public Block Block { get; private set; } = new(BlockBytes);

    public int Length => _end - _start;

    /// <summary>Where in <see cref="Block"/> the rest begins.</summary>
    public int Start => _start;

    public ReadOnlySpan<byte> Rest => Block.Bytes.AsSpan(_start, Length);

    /// <summary>Room for what comes next; say <see cref="Added"/> after it came. <paramref name="needed"/>: how long the unfinished command will be at least.</summary>
    public Memory<byte> Room(long needed)
    {
        if (Length == 0 && Block.IsFree)
        {
            _start = _end = 0;
        }

        if (Block.Bytes.Length - _end < LeastRoom || (Length == 0 && Block.Bytes.Length > KeptBytes))
        {
            // A bulk gets its whole room at once, but at most four times what has arrived: its length is only a claim.
            // Commands that only wait for their turn grow it by half, which keeps the copying linear.
            var wanted = needed > Length ? Math.Min(needed, 4L * Length) : Length * 3L / 2;
            var larger = new Block((int)Math.Min(Math.Max(Length + BlockBytes, wanted), Array.MaxLength));
            Rest.CopyTo(larger.Bytes);
            (_start, _end) = (0, Length);
            Block.Release();
            Block = larger;
        }

        return Block.Bytes.AsMemory(_end);
    }

    public void Added(int count) => _end += count;

    public void Take(int count) => _start += count;

    /// <inheritdoc/>
    public void Dispose() => Block.Release();
}
