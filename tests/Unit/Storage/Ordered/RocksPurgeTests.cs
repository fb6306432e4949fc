using Trefoil.Storage.Ordered;
using Xunit;

namespace Trefoil.Unit.Storage.Ordered;

public sealed class RocksPurgeTests : IDisposable
{
    /// <summary>It has no repetition, so compression leaves it as it is.</summary>
    private static readonly byte[] Secret = [.. "zQ8wK3vX7pL2mR9t"u8];

    private readonly RocksDirectory _directory = new();
    private readonly RocksStore _store;

    public RocksPurgeTests()
    {
        _store = (RocksStore)_directory.Open();
        _store.Write(Batch(batch => batch.Put(Secret, Secret)));
        _store.Flush();
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _store.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public void A_purge_waits_for_snapshots_and_then_removes_what_a_compaction_leaves()
    {
        using (_store.Snapshot())
        {
            _store.Write(Batch(batch => batch.Delete(Secret)));
            _store.Compact();
            Assert.Throws<OperationCanceledException>(() => Purge(new CancellationToken(canceled: true)));
            Assert.NotEmpty(FilesWithSecret("MANIFEST-*"));
        }

        Assert.True(Purge(Token));

        Assert.Empty(FilesWithSecret("*"));
        Assert.True(_store.Contains("mark"u8));
    }

    [Fact]
    public void A_purge_that_may_not_compact_fails_and_leaves_no_mark()
    {
        _store.Write(Batch(batch => batch.Delete(Secret)));
        _store.AllowCompact(false);

        Assert.False(Purge(Token) || _store.Contains("mark"u8));
    }

    private static OrderedBatch Batch(Action<OrderedBatch> fill)
    {
        var batch = new OrderedBatch();
        fill(batch);
        return batch;
    }

    private bool Purge(CancellationToken stop) => _store.TryPurge(Batch(batch => batch.Put("mark"u8, [1])), null, stop);

    private IEnumerable<string> FilesWithSecret(string pattern) =>
        Directory.GetFiles(_directory.Path, pattern).Where(file => File.ReadAllBytes(file).AsSpan().IndexOf(Secret) >= 0);
}
