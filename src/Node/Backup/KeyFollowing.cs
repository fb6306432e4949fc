using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Context;
using Trefoil.Sharding;

namespace Trefoil.Node.Backup;

/// <summary>Applies a source's archived log on a standby's primary, each record exactly once.</summary>
/// <remarks>Records up to the stored position are skipped, so calls may be repeated and may overlap.</remarks>
internal sealed class KeyFollowing(KeyValueServer server, KeyRestore restore)
{
    /// <summary>So many records, or bytes of them, become one. Readers of their slots wait meanwhile.</summary>
    private const int HeldRecords = 128, HeldBytes = 128 << 10;

    private const string CopyAgain = "Promote the standby, or start again with an empty one";

    public async Task<ReadOnlyMemory<byte>> ApplyAsync(
        ReadOnlyMemory<byte> request, ClusterRole role, CancellationToken cancellation)
    {
        var (term, frames) = (new KeyTerm(server), restore.FramesOf(request));
        var reached = ApplySome(new([], role), term);
        foreach (var frame in frames)
        {
            var log = SourceLog.Read(frame, role.KeysFrom.Shard);
            for (var pending = new Pending(log, role); pending.Next < log.Count;)
            {
                reached = ApplySome(pending, term);
            }
        }

        await term.AwaitHeldAsync(server.Store.LastLsn, cancellation);
        var answer = KeyCalls.Answer();
        answer.Varint(reached);
        return answer.WrittenMemory;
    }

    /// <summary>Serves <see cref="KeyCallNames.Checkpoint"/>.</summary>
    public async Task<ReadOnlyMemory<byte>> CheckpointAsync(
        ReadOnlyMemory<byte> request, ClusterRole role, CancellationToken cancellation)
    {
        var (term, frames, answer) = (new KeyTerm(server), restore.FramesOf(request), KeyCalls.Answer());
        KeyCalls.Require(frames.Count <= 1);
        if (server.Member.View.LevelProblem(FeatureLevel.ShardedSources, "Sharded sources") is { } problem)
        {
            throw BackupRefusal.Malformed(problem);
        }

        using (server.Store.Locks.Enter())
        {
            var position = PositionIn(role, term);
            if (frames is [var checkpoint])
            {
                restore.RequireDisk(checkpoint.Length);
                Catalog.SetPosition(
                    server.Store.Locks.Join(Tables.Catalog), position with { Checkpoint = checkpoint.ToArray() });
            }
            else
            {
                answer.Raw(position.Checkpoint);
            }
        }

        await term.AwaitHeldAsync(server.Store.LastLsn, cancellation);
        return answer.WrittenMemory;
    }

    public async Task<ReadOnlyMemory<byte>> EndAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var term = new KeyTerm(server, version: VersionIn(request.Span));
        server.Store.Settle();
        var lsn = server.Store.LastLsn;
        await term.AwaitHeldAsync(lsn, cancellation);
        var answer = KeyCalls.Answer();
        answer.Varint(term.EpochAt(lsn).Epoch);
        answer.Varint(lsn);
        return answer.WrittenMemory;
    }

    private static ulong VersionIn(ReadOnlySpan<byte> request)
    {
        var reader = KeyCalls.Open(request);
        var version = reader.Varint();
        KeyCalls.Require(reader.Ended);
        return version;
    }

    /// <summary>False for a record that is applied already, or that a forced failover of the source has undone.</summary>
    private static bool IsNext(SourceRecord record, SourcePosition position)
    {
        var isUndone = record.Epoch > 0 && record.Epoch < position.Epoch;
        if (isUndone || (record.Lsn <= position.Lsn && record.Epoch <= position.Epoch))
        {
            return false;
        }

        return record.Lsn == position.Lsn + 1 ? true : throw BackupRefusal.Malformed(
            $"the standby has the source's keys up to record {position.Lsn} of epoch {position.Epoch}, and the archive "
            + $"goes on with record {record.Lsn} of epoch {record.Epoch}: one cluster has lost writes. {CopyAgain}");
    }

    /// <summary>Applies the next records under one hold of their tables, and returns the LSN that it has
    /// reached.</summary>
    private ulong ApplySome(Pending pending, KeyTerm term)
    {
        using var hold = server.Store.Locks.Enter();
        var replay = new SourceReplay(server.Store, PositionIn(pending.Role, term), server.NowMs);
        try
        {
            for (var (count, bytes) = (0, 0L); pending.Next < pending.Log.Count && count < HeldRecords && bytes < HeldBytes;)
            {
                var record = pending.Log[pending.Next++];
                if (IsNext(record, replay.Position))
                {
                    Apply(record, replay, isFirst: count++ == 0);
                    bytes += record.Bytes.Length;
                }
            }
        }
        finally
        {
            replay.Commit();
        }

        return replay.Position.Lsn;
    }

    private void Apply(SourceRecord record, SourceReplay replay, bool isFirst)
    {
        if (isFirst || record.Bytes.Length > HeldBytes)
        {
            restore.RequireRoom(record.Bytes.Length);
            restore.RequireDisk(record.Bytes.Length);
        }

        if (!replay.TryApply(record.Epoch, record.Bytes.Span))
        {
            throw BackupRefusal.Malformed(
                $"record {record.Lsn} of the source does not fit the standby's keys. {CopyAgain}");
        }
    }

    /// <summary>Checks under the locks what clients' writes check there too, so that none can come before
    /// these.</summary>
    private SourcePosition PositionIn(ClusterRole role, KeyTerm term)
    {
        var (catalog, view) = (server.Store.Locks.Join(Tables.Catalog), server.Member.View);
        if (!term.Lasts || !view.Owns(0))
        {
            throw BackupRefusal.NotOwner("this node is not the serving primary of the keys");
        }

        if (view.Role.Generation != role.Generation || role.Kind != RoleKind.Standby || !view.IsStandalone)
        {
            throw BackupRefusal.Fenced();
        }

        var first = new SourcePosition(role.Peer, role.Generation, role.KeysFrom.Epoch, role.KeysFrom.Lsn);
        var stored = Catalog.PositionOf(catalog);
        return stored is null || (stored.Source, stored.Generation) != (first.Source, first.Generation) ? first
            : stored.IsTorn ? throw BackupRefusal.Malformed($"a record of the source is only partly applied. {CopyAgain}")
            : stored;
    }

    private sealed record Pending(List<SourceRecord> Log, ClusterRole Role)
    {
        public int Next { get; set; }
    }
}
