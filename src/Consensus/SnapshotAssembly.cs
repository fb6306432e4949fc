using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Consensus;

/// <summary>A snapshot being received: chunks are appended in order, anything else is answered with where it stands.</summary>
/// <remarks>
/// Bytes of two leaders are never mixed, because nothing proves that they encode the same state alike: the sender and its
/// term are part of the identity, and a different one starts over.
/// </remarks>
internal sealed class SnapshotAssembly(RaftMessage.SnapshotChunk first, RaftFiles? files)
{
    private readonly ByteWriter _bytes = new();
    private readonly RaftSnapshotWriter? _file = files?.CreateSnapshot(HeadOf(first));

    public ulong Index => first.Index;

    public ulong Received { get; private set; }

    public bool IsFor(RaftMessage.SnapshotChunk chunk) =>
        chunk.From == first.From && chunk.Term == first.Term && chunk.Index == first.Index
        && chunk.IndexTerm == first.IndexTerm && chunk.Total == first.Total;

    /// <summary>Takes the chunk if it is the next one; true when that completes the snapshot.</summary>
    public bool Add(RaftMessage.SnapshotChunk chunk)
    {
        if (chunk.Offset != Received || Received + (ulong)chunk.Data.Length > first.Total)
        {
            return false;
        }

        if (_file is null)
        {
            _bytes.Raw(chunk.Data.Span);
        }
        else
        {
            _file.Append(chunk.Data.Span);
        }

        Received += (ulong)chunk.Data.Length;
        return chunk.Done && Received == first.Total;
    }

    public Snapshot Complete() => HeadOf(first) with { Data = _bytes.ToArray(), File = _file?.Finish() };

    /// <summary>Deletes the unfinished file.</summary>
    public void Abandon() => _file?.Dispose();

    private static Snapshot HeadOf(RaftMessage.SnapshotChunk chunk) =>
        new(chunk.Index, chunk.IndexTerm, chunk.Configuration, default);
}
