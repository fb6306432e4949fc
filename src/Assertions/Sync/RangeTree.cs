using Trefoil.Assertions.Model;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;

namespace Trefoil.Assertions.Sync;

/// <summary>How large a range is here.</summary>
/// <param name="Records">Of all kinds.</param>
/// <param name="Bytes">Of these records, as they are sent.</param>
/// <param name="Root">Equal on two nodes if and only if their records are.</param>
/// <param name="Middle">The beginning of a subject near the middle of the bytes, where a split would cut; null if
/// there is none to cut at.</param>
internal sealed record RangeSize(long Records, long Bytes, SetDigest Root, ReadOnlyMemory<byte>? Middle);

/// <summary>How far a tree is.</summary>
internal enum TreeState
{
    /// <summary>It has nothing, and takes part in nothing.</summary>
    Waiting,

    /// <summary>It takes part in commits since a snapshot whose records are being counted.</summary>
    Building,

    /// <summary>It has everything.</summary>
    Complete,
}

/// <summary>The records of one range: their digests, their bytes, and where these are. Everything adds up.</summary>
internal sealed class RangeTree
{
    private long _bytes;

    public SubjectSample Sample { get; } = new();

    public DigestTree Digests { get; } = new();

    public TreeState State { get; set; }

    /// <summary>The changes of leaves that are not saved yet; null unless the tree is among the <see cref="SavedTrees"/>.</summary>
    public ByteWriter? Unsaved { get; set; }

    public RangeSize Size => new(Digests.Count, _bytes, Digests.Root, Sample.Middle() is { } middle ? new ReadOnlyMemory<byte>(middle) : default(ReadOnlyMemory<byte>?));

    public void Add(AssertionId id, SetDigest digest, ReadOnlySpan<byte> subject, int bytes)
    {
        Digests.Add(RecordDigests.LeafOf(id), digest);
        Note(id, digest.Short);
        _bytes += bytes;
        Sample.Add(subject, bytes);
    }

    public void Remove(AssertionId id, SetDigest digest, int bytes)
    {
        Digests.Remove(RecordDigests.LeafOf(id), digest);
        Note(id, 0 - digest.Short);
        _bytes -= bytes;
    }

    public void Change(AssertionId id, SetDigest before, SetDigest after)
    {
        Digests.Remove(RecordDigests.LeafOf(id), before);
        Digests.Add(RecordDigests.LeafOf(id), after);
        Note(id, after.Short - before.Short);
    }

    public void Unite(RangeTree other)
    {
        Digests.Unite(other.Digests);
        Sample.Unite(other.Sample);
        _bytes += other._bytes;
    }

    /// <summary>Appends the whole tree, and begins to note its changes.</summary>
    public void Write(ByteWriter writer)
    {
        Digests.WriteLeaves(Unsaved = new ByteWriter());
        WriteChanges(writer);
        Sample.Write(writer);
        Unsaved = new ByteWriter();
    }

    /// <summary>Appends the totals, and the changes since the last call. The sample goes without them.</summary>
    public void WriteChanges(ByteWriter writer)
    {
        writer.Raw(Digests.Root.ToArray());
        writer.Varint((ulong)Digests.Count);
        writer.Varint((ulong)_bytes);
        writer.Bytes(Unsaved!.Written);
        Unsaved.Clear();
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static RangeTree Read(ref ByteReader reader)
    {
        var tree = new RangeTree { State = TreeState.Complete, Unsaved = new ByteWriter() };
        tree.ReadChanges(ref reader);
        tree.Sample.Read(ref reader);
        return tree;
    }

    /// <summary>Applies what <see cref="WriteChanges"/> wrote.</summary>
    public void ReadChanges(ref ByteReader reader)
    {
        var root = new SetDigest(reader.UInt64(), reader.UInt64(), reader.UInt64(), reader.UInt64());
        var count = (long)reader.Varint();
        _bytes = (long)reader.Varint();
        Digests.Restore(reader.Bytes(int.MaxValue), root, count);
    }

    private void Note(AssertionId id, ulong added)
    {
        if (Unsaved is { } unsaved)
        {
            DigestTree.WriteChange(unsaved, RecordDigests.LeafOf(id), added);
        }
    }
}
