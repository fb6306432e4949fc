using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Storage.Ordered;

/// <summary>Where a store was copied from. It is a file in the store's directory, from feature level 6.</summary>
/// <param name="Clock">The hybrid clock of the source, which it names. No time in the copy is later.</param>
/// <param name="Lsn">Up to this LSN, the store has the source's records under the source's numbers.</param>
internal sealed record StoreOrigin(HybridTime Clock, ulong Lsn)
{
    private const string Name = "origin";

    /// <summary>
    /// Null for a store that is no copy. It only spares work and advances a clock, so damage reads as null.
    /// </summary>
    public static StoreOrigin? Read(string directory)
    {
        if (AtomicFile.Read(new FileDisk(directory), Name) is not AtomicFileResult.Found found)
        {
            return null;
        }

        var reader = new ByteReader(found.Content.Span);
        var origin = new StoreOrigin(HybridTime.Read(ref reader), reader.UInt64());
        return reader.Ended ? origin : null;
    }

    public void Write(IDisk disk, string directory)
    {
        var writer = new ByteWriter();
        Clock.Write(writer);
        writer.UInt64(Lsn);
        AtomicFile.Write(disk, $"{directory}/{Name}", writer.Written);
    }
}
