using System.Text;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Reads and writes <see cref="Tables.Catalog"/>. The caller holds that table's lock.</summary>
internal static class Catalog
{
    public static DatabaseLayout LayoutOf(SlotTable? catalog) =>
        catalog?.Look(DatabaseLayout.Key, 0) is { IsString: true, IsInteger: false } entry
        && DatabaseLayout.TryRead(entry.Text(default), out var layout)
            ? layout
            : default;

    public static void SetLayout(SlotTable catalog, DatabaseLayout layout)
    {
        if (layout.IsIdentity)
        {
            catalog.Remove(DatabaseLayout.Key, 0);
        }
        else
        {
            catalog.SetString(DatabaseLayout.Key, layout.ToBytes(), Entry.NoExpiry);
        }
    }

    public static SourcePosition? PositionOf(SlotTable catalog) =>
        catalog.Look(SourcePosition.Key, 0) is { IsString: true, IsInteger: false } entry
            ? SourcePosition.TryRead(entry.Text(default))
            : null;

    /// <summary>A checkpoint may be long, so one that is stored already is not logged again.</summary>
    public static void SetPosition(SlotTable catalog, SourcePosition position)
    {
        var (bytes, checkpoint) = (position.ToBytes(), position.Checkpoint);
        if (checkpoint is not [] && PositionOf(catalog)?.Checkpoint.SequenceEqual(checkpoint) == true)
        {
            catalog.WriteRange(SourcePosition.Key, 0, bytes.AsSpan(..^checkpoint.Length), 0);
        }
        else
        {
            catalog.SetString(SourcePosition.Key, bytes, Entry.NoExpiry);
        }
    }

    /// <summary>The key of a library, from the <c>name=</c> in its first line; null if there is none.</summary>
    public static byte[]? KeyOfLibrary(ReadOnlySpan<byte> code)
    {
        var line = Encoding.Latin1.GetString(code.IndexOf((byte)'\n') is >= 0 and var end ? code[..end] : code);
        var words = line.Replace("\"", "", StringComparison.Ordinal).Replace("'", "", StringComparison.Ordinal).Split();
        return words[0].StartsWith("#!", StringComparison.Ordinal)
            && Array.Find(words, word => word.StartsWith("name=", StringComparison.OrdinalIgnoreCase)) is { Length: > 5 } name
                ? [.. Tables.FunctionPrefix, .. Encoding.Latin1.GetBytes(name[5..])]
                : null;
    }
}
