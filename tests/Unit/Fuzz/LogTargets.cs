using System.Buffers.Binary;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;

namespace Trefoil.Unit.Fuzz;

/// <summary>The write-ahead log and its users. Inputs get correct checksums, so that they reach the decoders.</summary>
internal static class LogTargets
{
    private const string Log = "wal";
    private static readonly NodeId Absent = new(0, 1);

    /// <summary>A segment file, read as it is and with its checksums repaired, as a log of Raft and of hints.</summary>
    public static FuzzTarget Segments()
    {
        var (raft, hints) = (RaftDisk(), HintDiskWith(Hints().Examples[0]));
        return new(input =>
        {
            OpenRaft(With(raft, Log, input));
            OpenRaft(With(raft, Log, Sealed(input)));
            DeliverHints(With(hints, $"{Log}/{Absent}", Sealed(input)));
        })
        {
            Examples =
            [
                raft.ReadAll(SegmentIn(Log)), hints.ReadAll(SegmentIn($"{Log}/{Absent}")),
                Truncating(GroupKind.Append), Truncating(GroupKind.Reset),
            ],
        };
    }

    /// <summary>The content of Raft's snapshot file, beside a log of three entries.</summary>
    public static FuzzTarget RaftSnapshots()
    {
        var raft = RaftDisk();
        var example = new MemoryDisk();
        SnapshotFile.Write(example, "snapshot", new StoredSnapshot(2, 1, new byte[3], new byte[5]));
        return new(input =>
        {
            var disk = raft.Clone();
            AtomicFile.Write(disk, $"{Log}/snapshot", input);
            OpenRaft(disk);
        })
        { Examples = [((AtomicFileResult.Found)AtomicFile.Read(example, "snapshot")).Content.ToArray()] };
    }

    /// <summary>Records of hints, each a time and any bytes: an old one, an ageless one, and a young one.</summary>
    public static FuzzTarget Hints() => new(input => DeliverHints(HintDiskWith(input)))
    {
        Examples = [Join(new[] { 0, HintQueue.Ageless, 900 }.Select(ms => (byte[])[.. BitConverter.GetBytes(ms), 1]))],
    };

    /// <summary>Records of claims, replayed into a store.</summary>
    public static FuzzTarget Claims()
    {
        List<byte[]> records = [.. FuzzTarget.FromGolden("Assertions", "records").Select(r => (byte[])[1, .. r])];
        return new(input =>
        {
            using var ordered = new MemoryOrderedStore();
            (AssertionStore.Open(DiskWith(input), Log, ordered, new()) as StoreOpenResult.Opened)?.Store.Dispose();
        })
        { Examples = [Join(records), .. records.Select(record => Join([record]))] };
    }

    /// <summary>An input of several records: each behind its length.</summary>
    public static byte[] Join(IEnumerable<byte[]> records)
    {
        var writer = new ByteWriter();
        foreach (var record in records)
        {
            writer.Bytes(record);
        }

        return writer.ToArray();
    }

    /// <summary>The records of an input; a length beyond its end means the rest.</summary>
    public static List<byte[]> Split(byte[] input)
    {
        var records = new List<byte[]>();
        for (var reader = new ByteReader(input); reader.Remaining > 0 && !reader.Failed;)
        {
            var length = reader.Varint();
            records.Add(reader.Raw((int)Math.Min(length, (ulong)reader.Remaining)).ToArray());
        }

        return records;
    }

    /// <summary>A disk whose log in <c>wal</c> has the records of an input.</summary>
    public static MemoryDisk DiskWith(byte[] input, string directory = Log)
    {
        var disk = new MemoryDisk();
        using var wal = Open(disk, directory);
        Split(input).ForEach(record => wal.Append(record));
        wal.Commit(sync: true);
        return disk;
    }

    /// <summary>The same as the hints for one node.</summary>
    public static MemoryDisk HintDiskWith(byte[] input)
    {
        var (disk, target) = (DiskWith(input, $"{Log}/{Absent}"), new byte[NodeId.Size]);
        Absent.Write(target);
        AtomicFile.Write(disk, $"{Log}/targets", target);
        return disk;
    }

    private static Wal Open(MemoryDisk disk, string directory = Log) =>
        ((WalOpenResult.Opened)Wal.Open(disk, directory, new WalOptions(), (_, _, _) => { })).Wal;

    private static string SegmentIn(string directory) => $"{directory}/{WalSegment.NameOf(1)}";

    private static MemoryDisk With(MemoryDisk original, string directory, byte[] segment)
    {
        var disk = original.Clone();
        disk.Replace(SegmentIn(directory), segment);
        return disk;
    }

    private static MemoryDisk RaftDisk()
    {
        var disk = new MemoryDisk();
        using var store = ((RaftOpenResult.Opened)RaftStore.Open(disk, Log)).Store;
        store.Write(new RaftWrite
        {
            Ballot = (2, 1),
            Entries = [.. Enumerable.Range(1, 3).Select(index => new StoredEntry((ulong)index, 1, 0, new byte[2]))],
            MustSync = true,
        });
        return disk;
    }

    /// <summary>A segment with a group that voids records before it, and one behind that.</summary>
    private static byte[] Truncating(GroupKind kind)
    {
        var disk = RaftDisk();
        using var wal = Open(disk);
        var groupAt = disk.ReadAll(SegmentIn(Log)).Length;
        wal.TruncateFrom(2);
        wal.Commit(sync: true);
        wal.Append(new byte[12]);
        wal.Seal(1);
        var segment = disk.ReadAll(SegmentIn(Log));
        Put(segment.AsSpan(groupAt + 20), (uint)kind);
        return segment;
    }

    private static void OpenRaft(MemoryDisk disk) =>
        (RaftStore.Open(disk, Log) as RaftOpenResult.Opened)?.Store.Dispose();

    private static void DeliverHints(MemoryDisk disk)
    {
        var limits = new HintLimits { BatchBytes = 20, MaxAge = TimeSpan.FromSeconds(1) };
        using var store = (HintStore.Open(disk, Log, limits, () => true, new Prng(1)) as HintOpenResult.Opened)?.Store;
        while (store?.Next(nowMs: 1001) is { } batch)
        {
            store.Delivered(batch);
        }
    }

    /// <summary>The segment with the checksums that its header and its groups should have.</summary>
    private static byte[] Sealed(byte[] input)
    {
        var segment = input.ToArray();
        if (segment.Length < SegmentHeader.Size)
        {
            return segment;
        }

        Put(segment.AsSpan(8), Crc32C.Of(segment.AsSpan(12..SegmentHeader.Size)));
        var (previous, salt) = (Get(segment.AsSpan(12)), Get(segment.AsSpan(40)));
        for (var group = segment.AsSpan(SegmentHeader.Size); group.Length >= GroupHeader.Size;)
        {
            var body = group.Slice(GroupHeader.Size, (int)Math.Min(Get(group[12..]), group.Length - GroupHeader.Size));
            Put(group[8..], Crc32C.Of(body, salt));
            Put(group[24..], previous);
            Put(group[4..], previous = Crc32C.Of(group[8..GroupHeader.Size], salt));
            group = group[(GroupHeader.Size + body.Length)..];
        }

        return segment;
    }

    private static uint Get(ReadOnlySpan<byte> from) => BinaryPrimitives.ReadUInt32LittleEndian(from);

    private static void Put(Span<byte> to, uint value) => BinaryPrimitives.WriteUInt32LittleEndian(to, value);
}
