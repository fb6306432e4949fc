using Trefoil.Primitives;

namespace Trefoil.Assertions.Export;

/// <summary>An encoded <see cref="ClaimEntry"/> and its place in a scan. Positions are ordered as bytes.</summary>
internal readonly record struct ScanRow(ReadOnlyMemory<byte> Position, ReadOnlyMemory<byte> Entry);

/// <summary>The answer to a <see cref="ScanRequest"/>: the rows, each behind a 1, then a 0 and the other fields.</summary>
/// <param name="Rows">May be empty although there is more.</param>
/// <param name="Next">The position to go on behind.</param>
/// <param name="HasMore">The scan has not reached the end of the store.</param>
internal sealed record ScanPage(IReadOnlyList<ScanRow> Rows, ReadOnlyMemory<byte> Next, bool HasMore)
{
    public static ScanPage? TryRead(ReadOnlyMemory<byte> message)
    {
        var reader = ClaimMessages.Open(message);
        var rows = new List<ScanRow>();
        while (reader.Bool())
        {
            rows.Add(new ScanRow(
                ClaimMessages.Slice(message, ref reader, ClaimMessages.MaxPositionBytes),
                ClaimMessages.Slice(message, ref reader, ClaimEntry.MaxBytes)));
        }

        var page = new ScanPage(
            rows, ClaimMessages.Slice(message, ref reader, ClaimMessages.MaxPositionBytes), reader.Bool());
        return reader.Ended ? page : null;
    }

    /// <summary>Writes a page of about so many bytes.</summary>
    internal sealed class Writer(int bytes)
    {
        private readonly ByteWriter _page = ClaimMessages.Begin();
        private readonly ByteWriter _entry = new();

        public bool IsFull => _page.Length > bytes;

        public bool IsOverfull => _page.Length > 2 * bytes;

        public void Add(ReadOnlySpan<byte> position, ClaimEntry entry)
        {
            _entry.Clear();
            entry.Write(_entry);
            _page.Bool(true);
            _page.Bytes(position);
            _page.Bytes(_entry.Written);
        }

        public ReadOnlyMemory<byte> End(ReadOnlySpan<byte> next, bool hasMore)
        {
            _page.Bool(false);
            _page.Bytes(next);
            _page.Bool(hasMore);
            return _page.WrittenMemory;
        }
    }
}
