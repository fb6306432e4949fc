using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>A large string, from its first byte on. Pages that are written before they are read are copied.</summary>
internal sealed class StringWalk(KeyEntry entry) : ValueWalk(entry, entry.Length)
{
    private const int PageBytes = 4096;

    private readonly Dictionary<int, byte[]> _saved = [];

    private int Offset => Head.Count - Left;

    /// <summary>These bytes are about to be written.</summary>
    public void Writing(KeyEntry value, int offset, int length)
    {
        var end = Math.Min(offset + length, Head.Count);
        for (var at = Math.Max(offset - (offset % PageBytes), Offset); at < end; at += PageBytes)
        {
            if (!_saved.ContainsKey(at))
            {
                _saved[at] = PageAt(value, at).ToArray();
            }
        }
    }

    public override long Read(KeyEntry value, ISlotSink sink, long work)
    {
        var done = 0L;
        while (done < work && Left > 0)
        {
            var page = _saved.Remove(Offset, out var saved) ? saved : PageAt(value, Offset);
            sink.Add(Head, page, default);
            Left -= page.Length;
            done += page.Length;
        }

        return done;
    }

    private ReadOnlySpan<byte> PageAt(KeyEntry value, int at) =>
        value.Text(default).Slice(at, Math.Min(PageBytes, Head.Count - at));
}
