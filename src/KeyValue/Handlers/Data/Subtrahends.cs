using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>The inputs of SDIFF or ZDIFF after the first, in which each member of the first is looked up.</summary>
/// <remarks>Many small inputs are merged into one, so that the work follows the sum of all sizes.</remarks>
internal sealed class Subtrahends
{
    /// <summary>An input is small if the first is so many times larger. Fewer small ones are not merged.</summary>
    private const int Factor = 8;

    private readonly ScoreSource[] _probed;

    public Subtrahends(ScoreSource first, ScoreSource[] others)
    {
        var isSmall = RepeatedKeys.Once(others, other => other.Entry).Where(other => other.Count > 0)
            .ToLookup(other => other.Count <= first.Count / Factor);
        _probed = isSmall[true].Count() < Factor
            ? [.. isSmall.SelectMany(inputs => inputs)]
            : [.. isSmall[false], Merged(first, isSmall[true])];
    }

    public bool Contain(ReadOnlySpan<byte> member)
    {
        foreach (var source in _probed)
        {
            if (source.TryGet(member, out _))
            {
                return true;
            }
        }

        return false;
    }

    private static ScoreSource Merged(ScoreSource first, IEnumerable<ScoreSource> small)
    {
        var merged = Garbage.Temporary(SetValue.Create([]));
        foreach (var source in small)
        {
            source.Visit((member, _) =>
            {
                if (first.TryGet(member, out var _))
                {
                    SlabHeap.RequireRoom();
                    merged.Add(member);
                }

                return true;
            });
        }

        return new ScoreSource(sorted: null, merged);
    }
}
