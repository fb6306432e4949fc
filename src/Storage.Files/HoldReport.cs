using Trefoil.Primitives;

namespace Trefoil.Storage.Files;

/// <summary>An archive has a model's log up to an LSN. A shard names a log of keys, and a node one of points.</summary>
internal readonly record struct StoredLog(string Model, NodeId Log, ulong Lsn);

/// <summary>What an archiver tells every node, for its <see cref="WalHold"/>s.</summary>
/// <remarks>Sent as the byte 1, the archive as u64, and for each log its model as text, its id and a varint.</remarks>
/// <param name="Archive">Tells the archives of one cluster apart.</param>
/// <param name="Logs">The archive needs all of a log that is not among them.</param>
internal sealed record HoldReport(ulong Archive, IReadOnlyList<StoredLog> Logs)
{
    /// <summary>The call's path below <c>/v1/backup/</c>.</summary>
    public const string Call = "cluster/hold";

    public const string Keys = "keys", Points = "timeseries";

    private const byte Format = 1;
    private const int MaxModelBytes = 64;

    /// <summary>Null if the bytes are not a report.</summary>
    public static HoldReport? TryRead(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var (format, archive, logs) = (reader.Byte(), reader.UInt64(), new List<StoredLog>());
        while (reader is { Remaining: > 0, Failed: false })
        {
            logs.Add(new(reader.Text(MaxModelBytes), reader.Node(), reader.Varint()));
        }

        return format == Format && reader.Ended ? new(archive, logs) : null;
    }

    public ulong LsnOf(string model, NodeId log) =>
        Logs.FirstOrDefault(stored => stored.Model == model && stored.Log == log).Lsn;

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.UInt64(Archive);
        foreach (var (model, log, lsn) in Logs)
        {
            writer.Text(model);
            writer.Node(log);
            writer.Varint(lsn);
        }

        return writer.ToArray();
    }
}
