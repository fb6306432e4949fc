namespace Trefoil.Storage.Ordered;

/// <summary>Removes every deleted key and value from the files of a store. An ordinary compaction does not.</summary>
/// <remarks>Snapshots keep deleted pairs through a compaction, cursors keep replaced tables, the last level can keep
/// tombstones, and the manifest has the first and last key of every table that ever existed.</remarks>
internal sealed class RocksPurge(RocksStore store, RocksHandle handle, string directory, CancellationToken stop)
{
    private const byte ForceBottommost = 2;
    private const string Tables = "*.sst", Manifests = "MANIFEST-*";
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    /// <summary>Waits until no file has what was deleted before the call. False if the compaction was interrupted.</summary>
    /// <param name="last">A batch that is not empty. It is written and flushed once the tables are rewritten.</param>
    /// <param name="ranges">Where to purge; null for everywhere. The first key of each must be unused.</param>
    public bool TryRun(OrderedBatch last, IReadOnlyList<KeyRange>? ranges)
    {
        // A compaction skips tables that span its range but have no key in it. That would look like an interruption.
        var tombstones = new OrderedBatch();
        foreach (var range in ranges ?? [])
        {
            tombstones.Delete(range.First);
        }

        store.Write(tombstones);
        var deleted = RocksNative.LatestSequence(handle);
        WaitUntil(() => store.Property("rocksdb.num-snapshots") == 0
            || store.Property("rocksdb.oldest-snapshot-sequence") >= deleted);
        store.Flush();
        var (switches, before) = (store.CompactSwitches, store.LiveTables(ranges));
        foreach (var range in ranges ?? [new([], [])])
        {
            RewriteTables(range);
        }

        if (store.CompactSwitches != switches || store.LiveTables().Overlaps(before))
        {
            return false;
        }

        // With these options each flush begins a new manifest.
        List<string> old = [.. Files(Tables), .. Files(Manifests)];
        RocksNative.SetOptions(handle, 2, ["max_manifest_file_size", "max_manifest_space_amp_pct"], ["1", "0"], out var error);
        store.ThrowIf(error);
        store.Write(last);
        store.Flush();
        WaitUntil(() => !old.Except(store.LiveTables()).Any(name => File.Exists(Path.Combine(directory, name))));
        return true;
    }

    /// <summary>An empty key is no bound.</summary>
    private unsafe void RewriteTables(KeyRange range)
    {
        var options = RocksOptionsNative.CreateCompact();
        RocksOptionsNative.SetBottommost(options, ForceBottommost);
        fixed (byte* first = range.First, last = range.Last)
        {
            RocksNative.Compact(handle, options, first, (nuint)range.First.Length, last, (nuint)range.Last.Length);
        }

        RocksOptionsNative.DestroyCompact(options);
    }

    private IEnumerable<string> Files(string pattern) =>
        new DirectoryInfo(directory).EnumerateFiles(pattern).Select(file => file.Name);

    private void WaitUntil(Func<bool> isDone)
    {
        while (!isDone())
        {
            stop.WaitHandle.WaitOne(Poll);
            stop.ThrowIfCancellationRequested();
        }
    }
}
