using System.Buffers.Binary;
using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Storage.Ordered;

/// <summary>What opening an ordered store found.</summary>
internal abstract record OrderedOpenResult
{
    private OrderedOpenResult()
    {
    }

    /// <summary>Ready; <see cref="IOrderedStore.FlushedLsn"/> says where to replay from.</summary>
    public sealed record Opened(IOrderedStore Store) : OrderedOpenResult;

    /// <summary>The bundled RocksDB cannot be loaded: exit code 2. The text names the supported platforms.</summary>
    public sealed record LibraryMissing(string Refusal) : OrderedOpenResult;

    /// <summary>The files cannot be used: in use, damaged, or not readable. The text names the directory and says what to do.</summary>
    public sealed record Refused(string Refusal) : OrderedOpenResult;
}

/// <summary>An ordered store in RocksDB, without RocksDB's own log.</summary>
/// <remarks>
/// One column family: the marker of the log stands under the empty key, in the same write buffer as what it vouches for, so that a flush cannot
/// part them. Checksums are verified at every read from a file. Any thread may call anything; batches with LSNs come from one.
/// </remarks>
internal sealed unsafe class RocksStore : IOrderedStore
{
    private const string Remedy = "Suspect the disk, and restore this node from a replica.";
    private readonly RocksHandle _handle;
    private readonly string _directory;
    private readonly WriteThrottle _throttle;
    private ulong _appliedLsn;
    private int _switches;

    private RocksStore(string directory, RocksHandle handle)
    {
        (_directory, _handle) = (directory, handle);
#pragma warning disable RS0030 // The wait itself is the purpose.
        _throttle = new(() => TablesInLevel0, Thread.Sleep);
#pragma warning restore RS0030
    }

    /// <inheritdoc/>
    public ulong AppliedLsn => Volatile.Read(ref _appliedLsn);

    /// <inheritdoc/>
    public ulong FlushedLsn => Marker(_handle.ReadFlushed);

    /// <summary>Told of each failure before it is thrown, on the thread that met it.</summary>
    internal Action<OrderedStoreFailure>? Failed { get; set; }

    /// <summary>Opens or creates the store in a directory, whose parents are created too.</summary>
    public static OrderedOpenResult Open(string directory, RocksOptions? options = null)
    {
        if (RocksLibrary.Load() is { } missing)
        {
            return new OrderedOpenResult.LibraryMissing(missing);
        }

        try
        {
            OwnerOnly.Create(Path.GetFullPath(Path.Combine(directory, "..")));
            OwnerOnly.Create(directory);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return new OrderedOpenResult.Refused($"The store in '{directory}' cannot be made: {error.Message}");
        }

        var native = (options ?? new RocksOptions()).Create();
        var store = RocksNative.Open(native, directory, out var failure);
        RocksOptionsNative.Destroy(native);
        if (RocksNative.Text(failure) is { } text)
        {
            return new OrderedOpenResult.Refused(Describe(directory, "cannot be opened", text));
        }

        var opened = new RocksStore(directory, new RocksHandle(store));
        try
        {
            opened._appliedLsn = opened.Marker(opened._handle.Read);
            return new OrderedOpenResult.Opened(opened);
        }
        catch (OrderedStoreFailure error)
        {
            opened.Dispose();
            return new OrderedOpenResult.Refused(error.Message);
        }
    }

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, ByteWriter value)
    {
        return Get(_handle.Read, key, value);
    }

    /// <inheritdoc/>
    public bool Contains(ReadOnlySpan<byte> key) => Get(_handle.Read, key, null);

    /// <inheritdoc/>
    public OrderedCursor Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) =>
        new RocksCursor(this, _handle, snapshot: 0, from, to, reverse);

    /// <inheritdoc/>
    public OrderedSnapshot Snapshot() => new RocksSnapshot(this, _handle);

    /// <inheritdoc/>
    public void Write(OrderedBatch batch)
    {
        batch.ThrowUnlessAfter(_appliedLsn);
        nint error;
        var representation = batch.Representation;
        _throttle.Admit(representation.Length);
        fixed (byte* bytes = representation)
        {
            var native = RocksNative.CreateBatch(bytes, (nuint)representation.Length);
            RocksNative.Write(_handle, _handle.Write, native, out error);
            RocksNative.DestroyBatch(native);
        }

        ThrowIf(error);
        if (batch.AppliedLsn != 0)
        {
            Volatile.Write(ref _appliedLsn, batch.AppliedLsn);
        }
    }

    /// <inheritdoc/>
    public void Flush()
    {
        RocksNative.Flush(_handle, _handle.Flush, out var error);
        ThrowIf(error);
    }

    /// <inheritdoc/>
    public long ApproximateBytes(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        // Above every key anybody has: an upper bound is needed, and there is no largest key.
        Span<byte> last = stackalloc byte[64];
        last.Fill(0xFF);
        var end = to.IsEmpty ? last : to;
        fixed (byte* low = from, high = end)
        {
            var (lowLength, highLength) = ((nuint)from.Length, (nuint)end.Length);
            ulong size;
            RocksNative.ApproximateSizes(_handle, 1, &low, &lowLength, &high, &highLength, &size, out var error);
            ThrowIf(error);
            return (long)size;
        }
    }

    /// <summary>A number that RocksDB keeps about itself, such as <c>rocksdb.total-sst-files-size</c>; 0 if it does not know the name.</summary>
    public ulong Property(string name) => RocksNative.Property(_handle, name, out var value) == 0 ? value : 0;

    /// <summary>Closes it once every cursor and snapshot is disposed; RocksDB flushes before.</summary>
    public void Dispose() => _handle.Dispose();

    /// <summary>The bytes of the tables that hold the data.</summary>
    internal long LiveBytes => (long)Property("rocksdb.live-sst-files-size");

    internal int TablesInLevel0 => int.Parse(
        RocksNative.Text(RocksNative.TextProperty(_handle, "rocksdb.num-files-at-level0"))!, CultureInfo.InvariantCulture);

    /// <summary>Where its files are.</summary>
    internal string Location => _directory;

    /// <summary>
    /// Flushes, and links the files into a new directory. False if that fails, which leaves the store as it is.
    /// </summary>
    internal bool TryCheckpoint(string directory)
    {
        var checkpoint = RocksNative.CreateCheckpoint(_handle, out var error);
        if (error == 0)
        {
            RocksNative.WriteCheckpoint(checkpoint, directory, logBytesBeforeFlush: 0, out error);
            RocksNative.DestroyCheckpoint(checkpoint);
        }

        return RocksNative.Text(error) is null;
    }

    /// <summary>Reads all tables, and throws at a wrong checksum.</summary>
    internal void VerifyTables()
    {
        RocksNative.VerifyTables(_handle, out var error);
        ThrowIf(error);
    }

    /// <summary>A hash of the random name that RocksDB gave the store at its creation. It is never 0.</summary>
    internal uint Identity()
    {
        var name = RocksNative.Identity(_handle, out var length);
        var hash = Hash64.Of(new ReadOnlySpan<byte>(name, (int)length));
        RocksNative.Free((nint)name);
        return (uint)hash | 1;
    }

    /// <summary>It rises with each write.</summary>
    internal ulong Sequence => RocksNative.LatestSequence(_handle);

    internal List<RocksTable> Tables() => RocksTable.AllOf(_handle);

    /// <summary>The bytes of all tables on the disk, also those that a compaction is writing.</summary>
    internal long TableBytes() =>
        new DirectoryInfo(_directory).EnumerateFiles("*.sst").Sum(file => file.Exists ? file.Length : 0);

    /// <summary>Reads about so many bytes from a key on, which verifies the blocks that are not cached.</summary>
    /// <returns>The key to go on at; null at the end.</returns>
    internal byte[]? Verify(byte[] from, int bytes)
    {
        using var cursor = new RocksCursor(this, _handle, snapshot: 0, from, default, reverse: false, fillsCache: false);
        for (long read = 0; cursor.MoveNext(); read += cursor.Key.Length + cursor.Value.Length)
        {
            if (read >= bytes)
            {
                return cursor.Key.ToArray();
            }
        }

        return null;
    }

    /// <summary>The names of all tables, or of those that overlap one of some ranges.</summary>
    internal HashSet<string> LiveTables(IReadOnlyList<KeyRange>? ranges = null) =>
        [.. from table in RocksTable.AllOf(_handle) where ranges?.Any(table.Keys.Overlaps) != false select table.Name];

    /// <summary>The files that the store needs and that are gone. A compaction may delete a table at any time.</summary>
    internal List<string> MissingFiles()
    {
        var missing = Needed().Where(name => !File.Exists(Path.Join(_directory, name))).ToList();
        return missing.Count == 0 ? missing : [.. missing.Intersect(Needed())];

        IEnumerable<string> Needed() => LiveTables().Append("CURRENT");
    }

    /// <summary>Rewrites the tables without what was deleted. Waits for it, or until <see cref="AllowCompact"/> ends it.</summary>
    internal void Compact() => RocksNative.Compact(_handle, null, 0, null, 0);

    /// <summary>The same for the tables that overlap a range of keys.</summary>
    internal void Compact(byte[] from, byte[] to)
    {
        SplitLevel0(new(from, to));
        fixed (byte* low = from, high = to)
        {
            RocksNative.Compact(_handle, low, (nuint)from.Length, high, (nuint)to.Length);
        }
    }

    /// <summary>
    /// Flushes, and merges level 0 into a level with none in use above it. Waits as <see cref="Compact()"/> does.
    /// </summary>
    /// <remarks>A failure of the disk is reported by the next write.</remarks>
    internal void CompactLevel0(int level, int tableBytes)
    {
        RocksNative.Flush(_handle, _handle.Flush, out var error);
        if (RocksNative.Text(error) is null)
        {
            var options = RocksNative.CreateCompaction();
            RocksNative.SetOutputBytes(options, (ulong)tableBytes);
            Compact(Tables().FindAll(table => table.Level == 0), level, options);
            RocksNative.DestroyCompaction(options);
        }
    }

    internal ReclaimMark ReclaimMark => new(_directory);

    /// <inheritdoc cref="RocksPurge.TryRun"/>
    internal bool TryPurge(OrderedBatch last, IReadOnlyList<KeyRange>? ranges, CancellationToken stop) =>
        new RocksPurge(this, _handle, _directory, stop).TryRun(last, ranges);

    /// <summary>The calls of <see cref="AllowCompact"/> so far. It is odd while compactions are prevented.</summary>
    internal int CompactSwitches => Volatile.Read(ref _switches);

    /// <summary>With false, ends a running <see cref="Compact()"/> and prevents others. Calls must alternate.</summary>
    internal void AllowCompact(bool isAllowed)
    {
        Interlocked.Increment(ref _switches);
        if (isAllowed)
        {
            RocksNative.EnableCompact(_handle);
        }
        else
        {
            RocksNative.DisableCompact(_handle);
        }
    }

    internal bool Get(nint options, ReadOnlySpan<byte> key, ByteWriter? value)
    {
        ArgumentOutOfRangeException.ThrowIfZero(key.Length, nameof(key));
        fixed (byte* bytes = key)
        {
            return Get(options, bytes, (nuint)key.Length, value);
        }
    }

    internal void ThrowIf(nint error)
    {
        if (RocksNative.Text(error) is { } text)
        {
            var failure = new OrderedStoreFailure(Describe(_directory, "failed", text), IsDamage(text));
            Failed?.Invoke(failure);
            throw failure;
        }
    }

    private static string Describe(string directory, string what, string error) =>
        $"The store in '{directory}' {what}: {error}.{(IsDamage(error) ? " " + Remedy : "")}";

    /// <summary>A read fails with EIO at a bad sector, and where the file system's own checksum is wrong.</summary>
    private static bool IsDamage(string error)
    {
        var isRead = error.Contains("While pread", StringComparison.Ordinal)
            || error.Contains("While reading", StringComparison.Ordinal);
        return error.StartsWith("Corruption", StringComparison.Ordinal)
            || (isRead && error.Contains("Input/output error", StringComparison.Ordinal));
    }

    /// <summary>
    /// A table of level 0 may span all prefixes, and compacting it would rewrite the whole level below. So such tables
    /// first go to an empty level, which splits them by prefix and rewrites nothing else.
    /// </summary>
    private void SplitLevel0(KeyRange range)
    {
        var tables = RocksTable.AllOf(_handle);
        var newest = tables.FindAll(table => table.Level == 0);
        var emptyLevel = tables.Except(newest).Select(table => table.Level - 1).DefaultIfEmpty().Min();
        if (emptyLevel > 0 && newest.Exists(table => range.Overlaps(table.Keys) && !range.Contains(table.Keys)))
        {
            Compact(newest, emptyLevel, options: 0);
        }
    }

    private void Compact(List<RocksTable> tables, int level, nint options)
    {
        string[] names = [.. tables.Select(table => table.Name)];
        RocksNative.CompactFiles(_handle, options, names, (nuint)names.Length, level, 0, 0, 0, 0, out var error);

        // It is refused if RocksDB compacts them already. A failure of the disk is reported by the next write.
        _ = RocksNative.Text(error);
    }

    private bool Get(nint options, byte* key, nuint length, ByteWriter? value)
    {
        var pinned = RocksNative.Get(_handle, options, key, length, out var error);
        ThrowIf(error);
        if (pinned == 0)
        {
            return false;
        }

        var bytes = RocksNative.PinnedValue(pinned, out var count);
        value?.Raw(new ReadOnlySpan<byte>(bytes, (int)count));
        RocksNative.DestroyPinned(pinned);
        return true;
    }

    /// <summary>The LSN under the empty key.</summary>
    private ulong Marker(nint options)
    {
        var value = new ByteWriter(sizeof(ulong));
        byte nothing = 0;
        return Get(options, &nothing, 0, value) ? BinaryPrimitives.ReadUInt64LittleEndian(value.Written) : 0;
    }
}
