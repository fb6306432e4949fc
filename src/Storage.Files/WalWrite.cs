namespace Trefoil.Storage.Files;

/// <summary>One sealed group on its way into a segment. It touches only the file, so it needs no lock of the log's owner.</summary>
/// <param name="File">The segment.</param>
/// <param name="Offset">Where the group begins.</param>
/// <param name="Buffer">Holds the group.</param>
/// <param name="Length">Bytes of the group.</param>
/// <param name="Zeros">Bytes to preallocate behind it.</param>
internal readonly record struct WalWrite(IDiskFile File, long Offset, byte[] Buffer, int Length, int Zeros)
{
    /// <summary>
    /// The most that is preallocated at a time. Space is filled with zeros and not just reserved, because the first write
    /// to a reserved block changes the file's metadata too.
    /// </summary>
    public const int MaxZeros = 256 << 10;

    private const int Page = 4096;
    private static readonly byte[] ZeroPage = new byte[Page];

    /// <exception cref="IOException">The disk failed: the owner must call <see cref="Wal.Fail"/>.</exception>
    public void Run()
    {
        File.Write(Offset, Buffer.AsSpan(0, Length));

        // Page by page: a large write makes large folios, and each later sync would have to go through a whole one.
        for (var done = 0; done < Zeros; done += Page)
        {
            File.Write(Offset + Length + done, ZeroPage.AsSpan(0, Math.Min(Page, Zeros - done)));
        }
    }
}
