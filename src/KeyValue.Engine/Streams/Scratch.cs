using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>Buffers that a thread reuses.</summary>
internal static class Scratch
{
    private const int KeptBytes = 64 << 10;

    /// <summary>The written bytes, valid until the next write. Clears the writer, or replaces it if large.</summary>
    public static ReadOnlySpan<byte> Take(ref ByteWriter writer)
    {
        var written = writer.Written;
        if (written.Length > KeptBytes)
        {
            writer = new ByteWriter();
        }

        writer.Clear();
        return written;
    }
}
