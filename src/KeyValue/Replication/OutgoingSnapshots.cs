using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.KeyValue.Replication;

/// <summary>The snapshots that are streamed to replicas. The core's driver calls it.</summary>
internal sealed class OutgoingSnapshots(
    KeyStorage storage, Keyspace keys, TimeProvider time, Action<ReplicaInput> post, Action<string, Action> run) : IDisposable
{
    private readonly Dictionary<ulong, StreamedSnapshot> _streams = [];

    /// <summary>See <see cref="IRecoverableLog.BeginStream"/>.</summary>
    public ulong BeginStream(ulong transfer)
    {
        var covered = storage.Log.TransferBegins(transfer);
        _streams.Add(transfer, new StreamedSnapshot(
            keys, storage.BufferBytes, covered, time.GetUtcNow().ToUnixTimeMilliseconds(), job => run("kv-send", job),
            () => post(new ReplicaInput.Appended())));
        return covered.Lsn;
    }

    /// <summary>See <see cref="IRecoverableLog.Advance"/>.</summary>
    public StreamExtent? Advance(ulong transfer, long acknowledged) =>
        _streams.GetValueOrDefault(transfer)?.Advance(acknowledged);

    /// <summary>See <see cref="IReplicatedLog.ReadSnapshot"/>.</summary>
    public int Read(ulong transfer, long offset, int maxBytes, ByteWriter target) =>
        _streams.GetValueOrDefault(transfer)?.Read(offset, maxBytes, target) ?? 0;

    /// <summary>See <see cref="IReplicatedLog.DropSnapshot"/>.</summary>
    public void Drop(ulong transfer)
    {
        if (_streams.Remove(transfer, out var stream))
        {
            stream.Dispose();
            storage.Log.TransferEnds(transfer);
        }
    }

    public void Dispose() => _streams.Keys.ToList().ForEach(Drop);
}
