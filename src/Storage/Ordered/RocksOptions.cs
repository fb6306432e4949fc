using Trefoil.Storage.Files;

namespace Trefoil.Storage.Ordered;

using Native = RocksOptionsNative;

/// <summary>How RocksDB is set: for a node of two cores and a few GiB that does other things too.</summary>
internal sealed record RocksOptions
{
    /// <summary>
    /// Blocks kept decompressed, with indexes and filters in the same account, so that memory is bounded by one number. More keeps more of
    /// what is read in memory; a million pairs have about 1.3 MB of filters.
    /// </summary>
    public long BlockCacheBytes { get; init; } = 64 << 20;

    /// <summary>
    /// A write buffer this full becomes a file. Larger: fewer, larger files to compact, and more of the log to replay after a crash. Three
    /// of them may exist (one filled, one being written, one waiting) before writers are held up.
    /// </summary>
    public long WriteBufferBytes { get; init; } = 32 << 20;

    /// <summary>
    /// Filter bits per key: 10 let one in a hundred lookups of a missing key through to the disk. Taking in a new claim looks
    /// up ids that are missing, so the filter works on most lookups.
    /// </summary>
    public double FilterBitsPerKey { get; init; } = 10;

    /// <summary>Files held open; beyond it the least used is closed. All of them at 64 MB each is 32 GB of data.</summary>
    public int MaxOpenFiles { get; init; } = 512;

    /// <summary>A compaction begins a new table where so many first bytes of the keys change; 0 if it need not.</summary>
    internal int TablePrefixBytes { get; init; }

    /// <summary>The size of tables in the two highest levels below level 0; 0 for RocksDB's default. Each further level
    /// has four times as large ones, which bounds the number of files.</summary>
    internal int SmallTableBytes { get; init; }

    /// <summary>False for values that are compressed already, which would hardly shrink.</summary>
    internal bool CompressesLevel0 { get; init; }

    /// <summary>The first compaction of an empty store writes to this level.</summary>
    internal const int LastLevel = 6;

    private const long TablesInFirstLevel = 32;
    private const int WriteBuffers = 3;

    /// <summary>Compactions at a time, beside one flush. Each needs free disk space, hence the bound.</summary>
    internal static int Compactions { get; } = Math.Clamp(Environment.ProcessorCount / 2, 1, 4);

    /// <summary>4 KiB is the default and the page of the disk; larger blocks compress better and make a point lookup read more of what it does not want.</summary>
    private const int BlockBytes = 8 << 10;

    /// <summary>Text and repeated paths shrink to about half at hardly any cost; ids do not shrink, and are stored as they are.</summary>
    private const int Lz4 = 4;

    private const int Uncompressed = 0;

    /// <summary>
    /// Compaction begins with so many files of level 0, and rewrites what they overlap, which ids drawn at random make all of it: half as often as
    /// with the default of 4. Each such file is one more filter to ask, and one more place for a scan to begin.
    /// </summary>
    private const int FilesBeforeCompaction = 8;

    /// <summary>Written pages go to the disk steadily: a file's sync at its end would hold up the log's syncs behind 32 MB.</summary>
    private const int BytesPerSync = 1 << 20;

    /// <summary>Of a write buffer: 0.6 MB, some 20 bits for each of its keys.</summary>
    private const double BufferFilterShare = 0.02;

    /// <summary>Four shards: two cores hardly meet at their locks, and the default of 64 leaves each 1 MB, which large blocks push each other out of.</summary>
    private const int CacheShardBits = 2;

    /// <summary>
    /// A write buffer remembers, for each first byte of a key, where it inserted last, and searches from there: batches come sorted, so that is near.
    /// </summary>
    private const string InsertHints = "memtable_insert_with_hint_prefix_extractor=rocksdb.FixedPrefix.1";

    /// <summary>A compaction writes at most 512 MiB below level 0, and takes no disk space before it needs it.</summary>
    private const string DiskUse = "max_compaction_bytes=536870912;allow_fallocate=false";

    private static readonly string Texts = $"{InsertHints};{DiskUse};level0_slowdown_writes_trigger="
        + $"{WriteThrottle.MostTables};level0_stop_writes_trigger={WriteThrottle.StopTables}";

    /// <summary>The table format is pinned, so that a newer RocksDB does not prevent a rollback.</summary>
    private const int FormatVersion = 5;

    private const int TwoLevelIndex = 2;
    private const int WarningLevel = 2;
    private const int MessageLogs = 4;
    private const int MessageLogBytes = 1 << 20;

    /// <summary>A native options object; the caller destroys it once the store is open.</summary>
    internal nint Create()
    {
        StartThreads();
        var options = CreateHinting();
        Native.SetCreateIfMissing(options, 1);
        Native.SetWriteBufferSize(options, (nuint)WriteBufferBytes);
        Native.SetMaxWriteBufferNumber(options, WriteBuffers);
        Native.SetMaxBackgroundJobs(options, Compactions + 1);
        Native.SetMaxOpenFiles(options, MaxOpenFiles);
        Native.SetBytesPerSync(options, BytesPerSync);
        Native.SetLevel0Trigger(options, FilesBeforeCompaction);
        SetCompression(options);

        // Levels are sized from the largest one down: about 1.1 times the data on disk, where fixed sizes may take twice.
        Native.SetDynamicLevelBytes(options, 1);

        // A filter in front of the write buffers, too: a lookup of a missing key would walk three skip lists to their bottom.
        Native.SetBufferFilterKeys(options, 1);
        Native.SetBufferFilter(options, BufferFilterShare);

        // Whoever closes the last cursor on a file would otherwise delete it: that is the background's work, not a request's.
        Native.SetAvoidBlocking(options, 1);

        // Its messages for people, in files named LOG: warnings only, and not for ever.
        Native.SetInfoLogLevel(options, WarningLevel);
        Native.SetKeepLogFiles(options, MessageLogs);
        Native.SetMaxLogFileSize(options, MessageLogBytes);
        Native.SetStatisticsPeriod(options, 0);
        SetTables(options);
        return options;
    }

    /// <summary>All stores share these threads. Those that a program has started itself are left alone.</summary>
    private static void StartThreads()
    {
        var environment = Native.DefaultEnvironment();
        var compactions = Math.Max(Compactions, Native.CompactionThreads(environment));
        var flushes = Math.Max(1, Native.FlushThreads(environment));
        Priorities.Run(WorkPriority.Background, () => Native.SetCompactionThreads(environment, compactions));
        Priorities.Run(WorkPriority.Request, () => Native.SetFlushThreads(environment, flushes)); // Writes wait for it.
        Native.DestroyEnvironment(environment); // only our reference to it
    }

    /// <summary>Options with <see cref="Texts"/>, for which the C interface has no function.</summary>
    private nint CreateHinting()
    {
        var (plain, options) = (Native.Create(), Native.Create());
        var partitioner = $";sst_partitioner_factory={{id=SstPartitionerFixedPrefixFactory;length={TablePrefixBytes}}}";
        var sizes = $";target_file_size_base={SmallTableBytes};target_file_size_multiplier=4"
            + $";max_bytes_for_level_base={TablesInFirstLevel * SmallTableBytes}";
        var texts = Texts + (TablePrefixBytes > 0 ? partitioner : "") + (SmallTableBytes > 0 ? sizes : "");
        Native.FromText(plain, texts, options, out var error);
        Native.Destroy(plain);
        return RocksNative.Text(error) is { } text ? throw new InvalidOperationException($"RocksDB does not take '{Texts}': {text}") : options;
    }

    private unsafe void SetCompression(nint options)
    {
        // Of level 0, then from the one below it that is in use; the last holds for all further ones.
        ReadOnlySpan<int> levels = [CompressesLevel0 ? Lz4 : Uncompressed, Lz4];
        fixed (int* kinds = levels)
        {
            Native.SetCompressionPerLevel(options, kinds, (nuint)levels.Length);
        }
    }

    private void SetTables(nint options)
    {
        var tables = Native.CreateTables();
        var cache = CreateCache();
        Native.SetFormatVersion(tables, FormatVersion);
        Native.SetBlockCache(tables, cache);
        Native.SetBlockSize(tables, BlockBytes);
        Native.SetFilter(tables, Native.CreateBloom(FilterBitsPerKey)); // the tables own the filter
        Native.SetCacheIndexAndFilter(tables, 1);

        // In parts of 4 KiB: the filter of a whole file (0.4 MB) comes and goes as one, and one read per lookup is what it should save.
        Native.SetIndexType(tables, TwoLevelIndex);
        Native.SetPartitionFilters(tables, 1);
        Native.SetPinLevel0(tables, 1); // every lookup asks the files of level 0: what they are asked stays in memory
        Native.SetTables(options, tables);
        Native.DestroyCache(cache); // only our reference to it
        Native.DestroyTables(tables);
    }

    private nint CreateCache()
    {
        var options = Native.CreateCacheOptions();
        Native.SetCapacity(options, (nuint)BlockCacheBytes);
        Native.SetShardBits(options, CacheShardBits);
        var cache = Native.CreateCache(options);
        Native.DestroyCacheOptions(options);
        return cache;
    }
}
