using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Storage.Ordered;

/// <summary>A copy of a checkpoint becomes a whole store with a WAL that continues it, or leaves nothing.</summary>
public sealed class StoreCheckpointTests : IDisposable
{
    private const string Store = "db/model", Log = "wal/model";
    private const int Records = 2000;

    private static readonly HybridTime Clock = new(5, 6, new NodeId(7, 8));

    private readonly string _target = Directory.CreateTempSubdirectory("trefoil-incoming-").FullName;
    private readonly RocksDirectory _directory = new();
    private readonly FakeClock _clock = new();
    private readonly DiskRoom _room = new();
    private readonly RocksStore _source;
    private readonly StoreCheckpoint _checkpoint;

    public StoreCheckpointTests()
    {
        _source = (RocksStore)_directory.Open();
        _checkpoint = new(_source, _room, _clock);
        Write(1, Records);
    }

    private bool IsOnDisk => Directory.Exists(_directory.Path + ".checkpoint");

    public void Dispose()
    {
        _checkpoint.Dispose();
        _source.Dispose();
        _directory.Dispose();
        Directory.Delete(_target, recursive: true);
    }

    [Fact]
    public void The_copy_has_what_was_written_before_and_its_log_begins_after_that()
    {
        var files = _checkpoint.Take()!;
        Write(Records + 1, Records + 10);
        _source.Flush();
        _source.Compact();
        using var incoming = Received(files);

        incoming.Prepare(new(), Clock);
        incoming.Adopt();
        incoming.Discard();

        var directory = Path.Combine(_target, Store);
        using var copy = Assert.IsType<OrderedOpenResult.Opened>(RocksStore.Open(directory)).Store;
        var recovery = new StoreRecovery("copy", copy.AppliedLsn, (_, _) => false);
        using var wal = Assert.IsType<WalOpenResult.Opened>(recovery.Run(new FileDisk(_target), Log, new())).Wal;
        Assert.Equal(Records + 1ul, wal.NextLsn);
        Assert.Equal(Records, Enumerable.Range(1, Records + 10).Count(n => copy.Contains(BitConverter.GetBytes(n))));
        Assert.Equal(new StoreOrigin(Clock, Records), StoreOrigin.Read(directory));
        Assert.False(incoming.IsVacant);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_crash_before_the_last_step_leaves_no_store(bool wasPrepared)
    {
        using (var crashed = Received(_checkpoint.Take()!))
        {
            if (wasPrepared)
            {
                crashed.Prepare(new(), Clock);
            }
        }

        using var restarted = new IncomingStore(_target, Store, Log);
        restarted.Discard();

        Assert.True(restarted.IsVacant);
        Assert.Empty(Directory.GetFiles(_target, "*", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData(".sst", "flipped")]
    [InlineData(".sst", "short")]
    [InlineData(".sst", "missing")]
    [InlineData("MANIFEST", "flipped")]
    [InlineData("MANIFEST", "missing")]
    [InlineData("CURRENT", "missing")]
    public void A_damaged_copy_is_refused(string file, string damage)
    {
        using var incoming = Received(_checkpoint.Take()!, (name, bytes) =>
        {
            var isHit = name.Contains(file, StringComparison.Ordinal);
            bytes[bytes.Length / 2] ^= (byte)(isHit && damage == "flipped" ? 1 : 0);
            return !isHit ? bytes : damage switch { "short" => bytes[..^1], "missing" => null, _ => bytes };
        });

        Assert.ThrowsAny<IOException>(() => incoming.Prepare(new(), Clock));
    }

    [Theory]
    [InlineData("../identity")]
    [InlineData("..")]
    [InlineData("")]
    public void Neither_side_follows_a_name_out_of_its_directory(string name)
    {
        using var incoming = new IncomingStore(_target, Store, Log);

        Assert.Throws<IOException>(() => incoming.Begin(name));
        Assert.Null(_checkpoint.Read(_checkpoint.Take()!.Id, name, 0, new byte[1]));
    }

    [Fact]
    public void Peers_share_a_checkpoint_until_nobody_reads_it()
    {
        var files = _checkpoint.Take()!;
        _clock.Advance(StoreCheckpoint.Lifetime * 0.9);
        Assert.Equal(1, _checkpoint.Read(files.Id, "CURRENT", 0, new byte[1]));
        _clock.Advance(StoreCheckpoint.Lifetime * 0.9);
        _room.Measure(free: 1L << 40, reserve: 1 << 20);
        Assert.Same(files, _checkpoint.Take());

        _clock.Advance(StoreCheckpoint.Lifetime);
        _room.Measure(free: 1L << 40, reserve: 1 << 20);

        Assert.False(IsOnDisk);
        Assert.NotEqual(files.Id, _checkpoint.Take()!.Id);
        Assert.Null(_checkpoint.Read(files.Id, "CURRENT", 0, new byte[1]));
    }

    [Fact]
    public void A_full_disk_keeps_no_checkpoint()
    {
        _checkpoint.Take();
        Assert.True(IsOnDisk);

        _room.Measure(free: 1 << 10, reserve: 1 << 20);

        Assert.Null(_checkpoint.Take());
        Assert.False(IsOnDisk);
    }

    private IncomingStore Received(CheckpointFiles files, Func<string, byte[], byte[]?>? onTheWay = null)
    {
        var incoming = new IncomingStore(_target, Store, Log);
        foreach (var (name, length) in files.Lengths)
        {
            var bytes = new byte[length];
            Assert.Equal(length, (long?)_checkpoint.Read(files.Id, name, 0, bytes));
            if ((length == 0 || onTheWay is null ? bytes : onTheWay(name, bytes)) is { } arrived)
            {
                incoming.Begin(name);
                incoming.Append(arrived);
            }
        }

        return incoming;
    }

    private void Write(int first, int last)
    {
        var batch = new OrderedBatch();
        for (var n = first; n <= last; n++)
        {
            batch.Put(BitConverter.GetBytes(n), new byte[100]);
        }

        batch.AppliedLsn = (ulong)last;
        _source.Write(batch);
    }
}
