using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Persistence;

public class SnapshotsTests
{
    /// <summary>Two at once would write into one file.</summary>
    [Fact]
    public void A_snapshot_is_in_progress_before_its_thread_runs()
    {
        var waiting = new Queue<Action>();
        var options = new KeyStorageOptions
        {
            AppendOnly = false,
            Background = (_, work) =>
            {
                waiting.Enqueue(work);
                return () => { };
            },
        };
        var opened = KeyStorage.Open(new MemoryDisk(), options, new Keyspace(), new Prng(1), TimeProvider.System);
        using var storage = Assert.IsType<KeyStorageResult.Opened>(opened).Storage;

        Assert.True(storage.Snapshots.TryStart(isRewrite: false, out _));
        Assert.True(storage.Snapshots.InProgress);
        Assert.False(storage.Snapshots.TryStart(isRewrite: false, out _));

        Assert.Single(waiting)();
        Assert.Equal((false, 1), (storage.Snapshots.InProgress, storage.Snapshots.Saves));
    }
}
