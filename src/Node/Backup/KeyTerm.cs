using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.Node.Backup;

/// <summary>Proves that this node is the primary for the whole duration of one call.</summary>
internal sealed class KeyTerm
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(1);

    private readonly KeyValueServer _server;
    private readonly int _term;

    /// <exception cref="BackupRefusal">This node does not serve that shard, or its topology is older.</exception>
    public KeyTerm(KeyValueServer server, NodeId? shard = null, ulong version = 0)
    {
        (_server, _term) = (server, server.Gate.Term);
        var view = server.Member.View;
        if (!Lasts || view.Topology.Version < version || view.Topology.Find(view.Self) is not { IsPrimary: true } self
            || (shard is not null && KeyCallNames.ShardOf(self) != shard))
        {
            throw BackupRefusal.NotOwner("this node is not the serving primary of the shard");
        }
    }

    public bool Lasts => _server.Gate.IsServing && !_server.Store.IsFollowing && _server.Gate.Term == _term;

    /// <summary>Records up to this LSN survive any election. Stricter than an asynchronous acknowledgement.</summary>
    public ulong HeldLsn
    {
        get
        {
            var log = _server.Store.Log!;
            var held = _server.Replication.Status is { } status
                ? status.Epoch == _server.Gate.Epoch ? status.HeldLsn : 0
                : log.IsWritten ? log.DurableLsn : ulong.MaxValue;
            held = Math.Min(held, Math.Min(log.ReleasedLsn, log.WrittenLsn));
            return Lasts ? held : throw BackupRefusal.Busy("this node has stopped serving its shard");
        }
    }

    /// <summary>The epoch in which a record was written; the default if it predates every epoch.</summary>
    public static EpochStart EpochAt(EpochHistory history, ulong lsn) =>
        history.Entries.LastOrDefault(epoch => epoch.FirstLsn <= lsn);

    /// <inheritdoc cref="EpochAt(EpochHistory, ulong)"/>
    public EpochStart EpochAt(ulong lsn) => EpochAt(_server.Store.Log!.History, lsn);

    public async Task AwaitHeldAsync(ulong lsn, CancellationToken cancellation)
    {
        if (!await TryAwaitHeldAsync(lsn, Patience, cancellation))
        {
            throw BackupRefusal.Busy("the shard's replicas do not confirm its writes; see INFO replication");
        }
    }

    /// <summary>Also waits for promises that show that this node had no successor when it was called.</summary>
    public async Task<bool> TryAwaitHeldAsync(ulong lsn, TimeSpan patience, CancellationToken cancellation)
    {
        var calledAt = _server.Gate.Now;
        for (var began = _server.Time.GetTimestamp(); Waits();)
        {
            if (_server.Time.GetElapsedTime(began) > patience)
            {
                return false;
            }

            _server.Member.CommitLog();
            if (_server.Replication.Status is null)
            {
                // A static node has no epochs to reveal that a power failure rolled records back.
                _server.Store.Log!.MakeDurable();
            }

            if (Waits())
            {
                await Task.Delay(Look, _server.Time, cancellation);
            }
        }

        return true;

        bool Waits() => HeldLsn < lsn || calledAt >= _server.Gate.FreshUntil;
    }
}
