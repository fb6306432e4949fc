using System.Collections.Concurrent;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Blocking;

/// <summary>All commands of this node that wait. Thread-safe.</summary>
internal sealed class BlockedCommands(BusyScripts busy, KeysInFlight inFlight)
{
    private readonly ConcurrentDictionary<BlockedCommand, bool> _waiting = new();

    public BusyScripts Busy => busy;

    public KeysInFlight InFlight => inFlight;

    /// <summary>How many of them will end by themselves.</summary>
    public int WithTimeout => _waiting.Keys.Count(blocked => blocked.HasTimeout);

    /// <summary>How many different keys they wait for; or only those whose deletion would end a wait.</summary>
    public int CountKeys(bool onlyEndedByDeletion) => _waiting.Keys.OfType<BlockedOnKeys>()
        .Where(blocked => !onlyEndedByDeletion || blocked.EndsOnDeletion)
        .SelectMany(blocked => blocked.Keys.Select(key => (blocked.Client.Database, Convert.ToBase64String(key))))
        .Distinct().Count();

    public void Add(BlockedCommand blocked) => _waiting[blocked] = true;

    public void Remove(BlockedCommand blocked) => _waiting.TryRemove(blocked, out _);

    /// <summary>This node is a replica now: who waits for something that only a primary says is sent away, as by Redis. Pops are sent on by <see cref="DropMoved"/>.</summary>
    public void EndWaits()
    {
        foreach (var (blocked, _) in _waiting)
        {
            if (blocked is not BlockedOnKeys)
            {
                blocked.End(static reply => reply.Error("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)"u8));
            }
        }
    }

    /// <summary>Sends those on whose slot is no longer served here. To be called now and then; takes locks of slots.</summary>
    public void DropMoved()
    {
        foreach (var (blocked, _) in _waiting)
        {
            if (blocked.Redirection() is not { } error)
            {
                continue;
            }

            if (blocked.Client.Route.IsAtPrimary)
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
