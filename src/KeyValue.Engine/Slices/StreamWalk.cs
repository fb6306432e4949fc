using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>Walks a large stream from a copy-on-write snapshot, so it needs no change notifications.</summary>
internal sealed class StreamWalk(KeyEntry entry) : ValueWalk(entry, count: 1)
{
    private readonly StreamValue _snapshot = entry.Stream!.Value.Snapshot();
    private IEnumerator<(EffectKind Kind, ReadOnlyMemory<byte> Bytes)>? _pieces;

    public override long Read(KeyEntry value, ISlotSink sink, long work)
    {
        _pieces ??= (sink.TakesRdb ? RdbPieces() : StreamPieces.Of(_snapshot)).GetEnumerator();
        var done = 0L;
        while (done < work)
        {
            if (!_pieces.MoveNext())
            {
                Left = 0;
                break;
            }

            var (kind, bytes) = _pieces.Current;
            sink.Add(Head, bytes.Span, [(byte)kind]);

            // A node or a run of pending entries is encoded element by element.
            done += SliceLimits.ItemWork + (3L * bytes.Length);
        }

        return done;
    }

    public override void Dispose()
    {
        _pieces?.Dispose();
        Garbage.Retire(_snapshot.Entry);
        base.Dispose();
    }

    private IEnumerable<(EffectKind, ReadOnlyMemory<byte>)> RdbPieces()
    {
        using var writer = new RdbWriter();
        using var steps = RdbStreamWriter.Steps(writer, _snapshot);
        for (; steps.MoveNext(); writer.Clear())
        {
            yield return (default, writer.WrittenMemory);
        }
    }
}
