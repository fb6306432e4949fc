using System.Collections.Concurrent;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Blocking;

/// <summary>All blocked commands on this node. Thread-safe.</summary>
internal sealed class BlockedCommands(BusyScripts busy, KeysInFlight inFlight)
{
    private readonly ConcurrentDictionary<BlockedCommand, bool> _waiting = new();

    public BusyScripts Busy => busy;

    public KeysInFlight InFlight => inFlight;

    /// <summary>The number of blocked commands that have a timeout.</summary>
    public int WithTimeout => _waiting.Keys.Count(blocked => blocked.HasTimeout);

    /// <summary>Counts the distinct keys waited for, optionally only those whose deletion would end a wait.</summary>
    public int CountKeys(bool onlyEndedByDeletion) => _waiting.Keys.OfType<BlockedOnKeys>()
        .Where(blocked => !onlyEndedByDeletion || blocked.EndsOnDeletion)
        .SelectMany(blocked => blocked.Keys.Select(key => (blocked.Client.Database, Convert.ToBase64String(key))))
        .Distinct().Count();

    public void Add(BlockedCommand blocked) => _waiting[blocked] = true;

    public void Remove(BlockedCommand blocked) => _waiting.TryRemove(blocked, out _);

    /// <summary>Called when this node becomes a replica. As in Redis, fails the waits that only a primary can satisfy.
    /// <see cref="DropMoved"/> redirects the blocked pops. Those of a standalone cluster move instead.</summary>
    public void EndWaits()
    {
        foreach (var (blocked, _) in _waiting)
        {
            if (blocked.Client.Route.IsAtPrimary)
            {
                blocked.Interrupt();
            }
            else if (blocked is not BlockedOnKeys)
            {
                blocked.End(static reply => reply.Error("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)"u8));
            }
        }
    }

    /// <summary>Redirects commands whose slot is no longer served here. Call periodically. Takes slot locks.</summary>
    public void DropMoved()
    {
        foreach (var (blocked, _) in _waiting)
        {
            if (blocked.Refusal() is { } refusal)
            {
                blocked.End(reply => reply.Error(refusal));
                continue;
            }

            if (blocked.Redirection() is not { } error)
            {
                continue;
            }

            if (blocked.Client.Route.IsAtPrimary)
            {
                blocked.Interrupt();
            }
            else if (blocked.Client.SeesReplica)
            {
                blocked.Abandon();
            }
            else
            {
                blocked.End(reply => reply.Error(error));
            }
        }
    }
}
