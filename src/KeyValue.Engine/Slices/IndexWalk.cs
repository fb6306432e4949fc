using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>A large hash or set, in the order of its index.</summary>
internal sealed class IndexWalk(KeyEntry entry) : MemberWalk(entry, entry.Hash?.Count ?? entry.Set!.Value.Count)
{
    private readonly IndexCursor _cursor = new();

    protected override bool IsAhead(
        KeyEntry value, ReadOnlySpan<byte> member, Span<byte> score, out ReadOnlySpan<byte> old)
    {
        var found = _cursor.HasPassed(member) ? default : IndexOf(value).Find(member);
        old = found.Found ? found.Entry.Value : default;
        return found.Found;
    }

    protected override long Advance(KeyEntry value, ISlotSink sink, long work)
    {
        var done = (long)SliceLimits.ItemWork;
        foreach (var member in _cursor.Next(IndexOf(value), work))
        {
            done += Written.Contains(member.Key)
                ? SliceLimits.ItemWork
                : Give(sink, member.Key, member.Value, member.ExpireAtMs);
        }

        return done;
    }

    private static HashIndex IndexOf(KeyEntry value) => value.Hash?.Members.Index ?? value.Set!.Value.Members.Index;
}
