using System.Globalization;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.Cli.Keys.Import;

/// <summary>Where the log of a standalone Trefoil continues after its snapshot, from the fields of that file.</summary>
internal sealed class SnapshotMark
{
    /// <summary>The newest record in the snapshot. All tables were read at one moment.</summary>
    public ulong Lsn { get; private set; }

    public DatabaseLayout Layout { get; private set; }

    public void Note(ReadOnlySpan<byte> field, ReadOnlySpan<byte> text)
    {
        if (field.SequenceEqual("trefoil-lsn"u8) || field.SequenceEqual(CatalogSection.LsnField))
        {
            Reach(text);
        }
        else if (field.SequenceEqual("trefoil-slot"u8))
        {
            // The table, its LSN and its length.
            var rest = text[(text.IndexOf((byte)' ') + 1)..];
            Reach(rest[..Math.Max(0, rest.IndexOf((byte)' '))]);
        }
        else if (field.SequenceEqual(CatalogSection.LayoutField) && DatabaseLayout.TryRead(text, out var layout))
        {
            Layout = layout;
        }
    }

    private void Reach(ReadOnlySpan<byte> digits)
    {
        if (ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var lsn))
        {
            Lsn = Math.Max(Lsn, lsn);
        }
    }
}
