using System.Collections.Concurrent;
using System.Text;

namespace Trefoil.Assertions.Store;

/// <summary>Remembers keys with more claims than a query may read, so that they are counted only once.
/// Thread-safe.</summary>
internal sealed class CrowdedKeys
{
    private const int MaxKeys = 10_000;

    private readonly ConcurrentDictionary<string, (int Claims, int Bytes)> _exceeded = [];
    private volatile bool _hasAny;

    public bool Contains(ReadOnlySpan<byte> names, PageLimits limits) => _hasAny
        && _exceeded.TryGetValue(Encoding.UTF8.GetString(names), out var known)
        && known == (limits.Claims, limits.Bytes);

    public void Add(ReadOnlySpan<byte> names, PageLimits limits)
    {
        if (_exceeded.Count >= MaxKeys)
        {
            _exceeded.Clear();
        }

        _exceeded[Encoding.UTF8.GetString(names)] = (limits.Claims, limits.Bytes);
        _hasAny = true;
    }
}
