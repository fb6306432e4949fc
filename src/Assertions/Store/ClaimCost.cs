using Trefoil.Assertions.Records;

namespace Trefoil.Assertions.Store;

/// <summary>The memory that claims take on their way into the stores.</summary>
internal static class ClaimCost
{
    /// <summary>What a record takes beside its body, about.</summary>
    private const int RecordBytes = 200;

    /// <summary>For a line of a batch: its parsed form, its records and its result.</summary>
    private const int LineBytes = 1500;

    public static long Of(IReadOnlyList<Record> records)
    {
        var bytes = 0L;
        for (var i = 0; i < records.Count; i++)
        {
            bytes += RecordBytes + records[i] switch
            {
                Record.Claim claim => claim.Body.Length,
                Record.Learned model => model.Body.Length,
                _ => 0,
            };
        }

        return bytes;
    }

    /// <summary>Beside the text of a client's batch: its claims, and the messages or parts that carry them.</summary>
    public static long OfBatch(int textBytes, int lines) => (2L * textBytes) + ((long)LineBytes * lines);

    /// <summary>A peer's message, and the records that are read from it.</summary>
    public static long OfMessage(int bytes, int records) => (2L * bytes) + (2L * RecordBytes * records);
}
