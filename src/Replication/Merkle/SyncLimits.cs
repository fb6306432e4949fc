namespace Trefoil.Replication.Merkle;

/// <summary>How large the messages of a <see cref="SyncSession"/> get.</summary>
internal static class SyncLimits
{
    /// <summary>An answer ends with the node or record that brings it here. Below the 4 MiB that gRPC's clients take by default.</summary>
    public const int AnswerBytes = 3 << 20;

    /// <summary>Nodes of one request; what is not compared yet waits in the session, which takes no more than these times the levels.</summary>
    public const int NodesPerRequest = 1024;

    /// <summary>Records of one request: 160 KiB.</summary>
    public const int RecordsPerRequest = 16 << 10;

    /// <summary>How often a session begins again at the root while writes go on beside it.</summary>
    public const int Passes = 4;

    /// <summary>What a message takes beside its lists, with the frames around it, about.</summary>
    public const int HeaderBytes = 48;

    /// <summary>What records take in a message.</summary>
    public static int SizeOf(IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        var bytes = 0;
        for (var i = 0; i < records.Count; i++)
        {
            bytes += 3 + records[i].Length;
        }

        return bytes;
    }
}
