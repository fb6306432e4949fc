namespace Trefoil.KeyValue.Server;

/// <summary>Gives each client of a shared connection a port for its address, so that CLIENT KILL can name it alone.
/// </summary>
/// <remarks>Thread-safe. The ports lie below those that operating systems give to outgoing connections.</remarks>
internal sealed class StreamPorts
{
    private const int Count = 32767;

    private readonly Lock _lock = new();
    private readonly HashSet<int> _used = [];
    private int _last;

    /// <summary>Returns 0 if all are in use.</summary>
    public int Take()
    {
        lock (_lock)
        {
            while (_used.Count < Count)
            {
                _last = (_last % Count) + 1;
                if (_used.Add(_last))
                {
                    return _last;
                }
            }

            return 0;
        }
    }

    public void Return(int port)
    {
        lock (_lock)
        {
            _used.Remove(port);
        }
    }
}
