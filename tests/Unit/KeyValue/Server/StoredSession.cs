using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Settings;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Persistence;
using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

/// <summary>A <see cref="RespSession"/> whose server has a WAL and snapshots.</summary>
/// <remarks>The WAL has a thread of its own, so the disk must be one that threads may share.</remarks>
internal sealed class StoredSession : IDisposable
{
    public StoredSession(GatedDisk disk, bool appendOnly = true)
    {
        var (keys, cluster, time) = (new Keyspace(), RespSession.Whole(), TimeProvider.System);
        var options = new KeyStorageOptions { AppendOnly = appendOnly, SegmentBytes = 1 << 20 };
        Storage = Assert.IsType<KeyStorageResult.Opened>(KeyStorage.Open(disk, options, keys, new Prng(1),
            time)).Storage;
        Storage.Start(failure => throw failure);
        Session = new(cluster, new KeyValueServer(keys, cluster, time, new ServerSettings(), new Prng(1), Storage));
    }

    public KeyStorage Storage { get; }

    public RespSession Session { get; }

    public string Call(string words) => Session.CallAndWait(words);

    public void Dispose()
    {
        Session.Dispose();
        Session.Server.Dispose();
        Storage.Dispose();
    }
}
