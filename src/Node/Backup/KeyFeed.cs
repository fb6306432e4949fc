using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Context;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Backup;

/// <summary>Feeds an archiver those records of this shard's WAL that no failover can roll back.</summary>
/// <remarks>Records come from the backlog, which is retained for a while after each call even without replicas. Older
/// ones come from the WAL files, until a snapshot trims those and no <see cref="WalHold"/> keeps them.</remarks>
internal sealed class KeyFeed : IDisposable
{
    private const int MaxAnswerBytes = 8 << 20;

    /// <summary>Backlog bytes read at a time, so that its writer is not blocked for long.</summary>
    private const int LookBytes = 64 << 10;

    private static readonly TimeSpan Lease = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan HeldPatience = TimeSpan.FromMilliseconds(500);

    private readonly Lock _leasing = new();
    private readonly KeyValueServer _server;
    private readonly KeyLog _log;
    private readonly LogTimeline _timeline;
    private readonly ITimer _leaseEnd;
    private bool _isReading;

    public KeyFeed(KeyValueServer server)
    {
        (_server, _log) = (server, server.Store.Log!);
        _log.Timeline = _timeline = new LogTimeline(server.Time, _log.LastLsn);
        server.Member.Refresh();
        _leaseEnd = server.Time.CreateTimer(_ => EndLease(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public async Task<ReadOnlyMemory<byte>> ReadAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var (asked, version, shards, maxBytes) = Parse(request.Span);
        var term = new KeyTerm(_server, asked.Shard, version);
        RenewLease();
        await term.TryAwaitHeldAsync(_log.LastLsn, HeldPatience, cancellation);
        var (place, lost) = Locate(asked, term);
        if (place is not null && Read(place, () => term.HeldLsn, maxBytes) is var (next, record, hasMore))
        {
            await term.AwaitHeldAsync(0, cancellation); // The reply claims that nothing else was written until now.
            return Answer(next, "", hasMore, record);
        }

        var (nowVersion, lsn) = (_server.Member.View.Topology.Version, _log.LastLsn);
        var throughMs = _timeline.TimeOf(lsn + 1).Ms - 1;
        await term.AwaitHeldAsync(lsn, cancellation);
        var end = new LogPlace(asked.Shard, LogStart.After, term.EpochAt(lsn), lsn, nowVersion, throughMs);
        lost ??= "its records have left the backlog and the WAL; raise repl-backlog-size"
            + (_log.IsWritten ? ", or archive_wal_size for an archive" : "");
        return Answer(end, asked.HasSlots || HasSlots() ? lost : "", hasMore: false, null);

        ReadOnlyMemory<byte> Answer(LogPlace next, string lost, bool hasMore, ChangeRecord? record)
        {
            // A shard unknown to the archiver could have taken slots within the time that this reply covers.
            if (KeyCallNames.ShardsOf(_server.Member.View.Topology) != shards || !term.Lasts)
            {
                throw BackupRefusal.NotOwner("the cluster's shards have changed");
            }

            var answer = KeyCalls.Answer((record?.Written.Length ?? 0) + 256);
            (next with { Run = _server.StartedMs, HasSlots = hasMore || HasSlots() }).Write(answer);
            answer.Text(lost);
            answer.Bool(hasMore);
            answer.Raw(record is { IsEmpty: false } ? record.Written.Span : default);
            return answer.WrittenMemory;
        }
    }

    /// <summary>Serves <see cref="KeyCallNames.Earlier"/>.</summary>
    public ReadOnlyMemory<byte> ReadEarlier(ReadOnlySpan<byte> request)
    {
        var reader = KeyCalls.Open(request);
        var (asked, end, bytes) = (LogPlace.Read(ref reader), LogPlace.Read(ref reader), reader.Varint());
        KeyCalls.Require(reader.Ended && bytes > 0);
        var (history, answer) = (_log.History, KeyCalls.Answer());
        var last = Math.Min(end.Lsn, _log.WrittenLsn);

        // A log that has the primary's epoch is a prefix of the primary's, whose end no failover can roll back.
        var isShared = end.Epoch != default && KeyTerm.EpochAt(history, end.Lsn) == end.Epoch;
        var isContinued = asked.Start == LogStart.After && KeyTerm.EpochAt(history, asked.Lsn) == asked.Epoch;
        if (isShared && isContinued && asked.Lsn < last
            && Read(asked, () => last, (int)Math.Min(bytes, MaxAnswerBytes)) is var (next, record, _)
            && ReferenceEquals(history, _log.History))
        {
            // Only the primary knows up to which time there are no further records.
            (next with { ThroughMs = asked.ThroughMs, HasSlots = true }).Write(answer);
            answer.Raw(record.Written.Span);
        }

        return answer.WrittenMemory;
    }

    public void Dispose()
    {
        _leaseEnd.Dispose();
        EndLease();
    }

    private static (LogPlace Place, ulong Version, ulong Shards, int MaxBytes) Parse(ReadOnlySpan<byte> request)
    {
        var reader = KeyCalls.Open(request);
        var (place, version, shards, bytes) =
            (LogPlace.Read(ref reader), reader.Varint(), reader.Varint(), reader.Varint());
        KeyCalls.Require(reader.Ended && bytes > 0);
        return (place, version, shards, (int)Math.Min(bytes, MaxAnswerBytes));
    }

    private bool HasSlots()
    {
        var view = _server.Member.View;
        return view.Topology.SlotCountOf(view.Self) > 0 || view.Hidden is not null
            || view.Topology.Marks.Any(mark => mark.Holder == view.Self);
    }

    /// <summary>The position in this log, or null and the reason that changes were lost (empty if none were).</summary>
    private (LogPlace? Place, string? Lost) Locate(LogPlace asked, KeyTerm term)
    {
        switch (asked.Start)
        {
            case LogStart.Now:
                return (null, "");
            case LogStart.Beginning:
                var cluster = _server.Member.View.Topology.ClusterId;
                var first = _log.History.Entries.FirstOrDefault(
                    epoch => epoch.Cluster == cluster && epoch.Epoch > asked.Version);
                var before = first.FirstLsn - 1;
                return first.FirstLsn == 0 ? (null, "its log began before the archiver could read it")
                    : (asked with { Start = LogStart.After, Epoch = term.EpochAt(before), Lsn = before }, null);
            default:
                var isRenumbered = !_log.IsWritten && _server.Replication.Status is null
                    && asked.Run != _server.StartedMs;
                return !isRenumbered && asked.Lsn <= _log.LastLsn && term.EpochAt(asked.Lsn) == asked.Epoch
                    ? (asked, null)
                    : (null, "it has lost writes that were archived, in a forced failover or a restart");
        }
    }

    /// <summary>Returns null if the next record is no longer available.</summary>
    private (LogPlace Next, ChangeRecord Record, bool HasMore)? Read(LogPlace place, Func<ulong> lastLsn, int maxBytes)
    {
        // Read the time first, so that any record not returned below has a later time.
        var nowMs = _timeline.TimeOf(ulong.MaxValue).Ms;
        var (changes, last) = (_timeline.ChangesAfter(place), lastLsn());
        var (record, version, next, mark) = (new ChangeRecord(place), place.Version, place.Lsn + 1, (Lsn: 0UL, Ms: 0L));
        while (next <= last && maxBytes - record.Written.Length is > 0 and var room)
        {
            var from = next;
            if (!_log.Visit(ref next, last, Math.Min(room, LookBytes), Add) && _log.IsWritten)
            {
                next = new WalFiles(_server.Storage!.Disk, KeyStorageOptions.LogDirectory).Read(next, last, room, Add);
            }

            if (next == from)
            {
                return null;
            }
        }

        AddChanges(next);
        if (_timeline.KnownSinceMs(place) is var sinceMs && sinceMs > place.ThroughMs)
        {
            record.Unknown(place.ThroughMs, sinceMs);
        }

        nowMs = Math.Min(nowMs, changes.TryPeek(out var waiting) ? waiting.TimeMs : nowMs);
        var nextMs = _timeline.HasTimeOf(next) ? _timeline.TimeOf(next).Ms : 0;
        var throughMs = Math.Max(place.ThroughMs, Math.Min(nowMs, nextMs) - 1);
        var reached = place with { Epoch = KeyTerm.EpochAt(_log.History, next - 1), Lsn = next - 1, Version = version };
        return (reached with { ThroughMs = throughMs }, record, next <= last);

        void Add(ulong lsn, ReadOnlySpan<byte> bytes)
        {
            AddChanges(lsn);
            mark = lsn <= mark.Lsn ? mark : _timeline.TimeOf(lsn);
            record.Record(mark.Ms, RecordNote.Strip(bytes));
        }

        void AddChanges(ulong before)
        {
            while (changes.TryPeek(out var change) && change.AfterLsn < before)
            {
                record.Slots(change.TimeMs, version = change.Version, changes.Dequeue().Slots);
            }
        }
    }

    private void RenewLease()
    {
        lock (_leasing)
        {
            _log.BacklogLimit = _server.Member.BacklogBytes;
            _timeline.IsArchived = _isReading = _isReading || _log.BeginReading();
            _leaseEnd.Change(Lease, Timeout.InfiniteTimeSpan);
        }
    }

    private void EndLease()
    {
        lock (_leasing)
        {
            if (_isReading)
            {
                _log.EndReading();
            }

            _timeline.IsArchived = _isReading = false;
        }
    }
}
