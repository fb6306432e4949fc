using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>An input of ZUNION and similar commands: a sorted set, a set (all scores 1), or an absent key.</summary>
internal sealed class ScoreSource(SortedSetValue? sorted, SetValue? set)
{
    private readonly SortedSetValue? _sorted = sorted;
    private readonly SetValue? _set = set;

    public ScoreSource(KeyEntry entry)
        : this(entry.SortedSet, entry.Set)
    {
    }

    public double Weight { get; set; } = 1;

    public Entry Entry => _sorted?.Entry ?? _set?.Entry ?? default;

    public int Count => _sorted?.Count ?? _set?.Count ?? 0;

    public bool TryGet(ReadOnlySpan<byte> member, out double score)
    {
        if (_sorted is not null)
        {
            return _sorted.Value.TryGet(member, out score);
        }

        score = 1;
        return _set is not null && _set.Value.Contains(member);
    }

    /// <summary>Visits members with unweighted scores until <paramref name="visit"/> returns false.</summary>
    public void Visit(Func<ReadOnlySpan<byte>, double, bool> visit)
    {
        if (_sorted is not null)
        {
            foreach (var member in _sorted)
            {
                if (!visit(member.Member, member.Score))
                {
                    return;
                }
            }
        }
        else if (_set is not null)
        {
            foreach (var member in _set)
            {
                if (!visit(member, 1))
                {
                    return;
                }
            }
        }
    }
}
