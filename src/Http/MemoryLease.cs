namespace Trefoil.Http;

/// <summary>Bytes that one user has taken from a <see cref="MemoryShare"/>. Disposing gives them back.</summary>
internal sealed class MemoryLease(MemoryShare share, long bytes) : IDisposable
{
    private long _bytes = bytes;

    /// <summary>Holds so many bytes from now on. False, and nothing changes, if more do not fit.</summary>
    public bool TryResize(long bytes)
    {
        if (bytes <= _bytes)
        {
            share.Return(_bytes - bytes);
        }
        else if (!share.TryTake(bytes - _bytes))
        {
            return false;
        }

        _bytes = bytes;
        return true;
    }

    public void Dispose() => TryResize(0);
}
