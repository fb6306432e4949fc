using System.Text;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Keys.Import;
using Trefoil.Unit.Wire.Rdb;
using Trefoil.Wire.Rdb;

namespace Trefoil.Unit.Fuzz;

/// <summary>What <c>trefoil kv import</c> reads from its source.</summary>
internal static class ImportTargets
{
    /// <summary>A value that can be stepped over can also be cut into pieces.</summary>
    public static FuzzTarget Values() => new(input =>
    {
        int Read(long offset, Span<byte> into)
        {
            var part = input.AsSpan((int)offset, Math.Min(into.Length, input.Length - (int)offset));
            part.CopyTo(into);
            return part.Length;
        }

        var (file, walker) = (new RdbFile(input.Length, Read), new RdbWalker());
        var rdb = file.Open();
        for (RdbItem item; (item = walker.Next(ref rdb, out _)) is not (RdbItem.End or RdbItem.Failure);)
        {
            var start = rdb.Offset;
            if (item == RdbItem.Key && ValuePieces.Skip(ref rdb, walker.Type) != "")
            {
                new ValuePieces([], _ => true).Send(new(file.Version, walker.Type, start, rdb.Offset - start, Read), 0);
            }
        }

        _ = (file.Finish(ref rdb), file.IsIntact());
    })
    { Examples = [.. RdbSamples.All] };

    public static FuzzTarget Commands() => new(
        input =>
        {
            var text = Encoding.Latin1.GetString(input);
            _ = (RedisUrl.Parse(text), RedisUrl.Redact(text));
            var write = new SourceWrite(text.Split(' '));
            foreach (var part in Translation.Translate(write, splitsKeys: true) ?? [write])
            {
                _ = part.FindKeys() is not null && Translation.FieldsRead(part).Any();
            }
        },
        "SET k v «IFEQ a »PXAT 1", "XADD s «LIMIT 1 »MAXLEN = 1 IDMP p i 1-1 f v", "XACKDEL s g KEEPREF IDS 1 «1-1 »",
        "XDELEX s IDS 1 1", "HSETEX h KEEPTTL FIELDS 1 «f v »", "ZUNIONSTORE d 2 «a »", "SORT l «BY a »STORE d",
        "MSETEX 1 «a b »", "rediss://«a:%4»@[::1]:«1»/«0»");
}
