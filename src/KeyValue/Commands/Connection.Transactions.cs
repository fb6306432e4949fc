using System.Runtime.InteropServices;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Commands;

/// <summary>MULTI and WATCH.</summary>
internal sealed partial class Connection
{
    private List<KeyWatch>? _watches;
    private Dictionary<byte[], List<KeyWatch>>? _watchesByName; // a name may be watched in several databases

    internal IReadOnlyList<KeyWatch> Watches => _watches ?? [];

    /// <summary>The commands queued since MULTI; null outside a transaction.</summary>
    internal Transaction? Transaction { get; set; }

    /// <summary>The EXEC in progress, which may be waiting; otherwise null.</summary>
    internal TransactionRun? Running { get; set; }

    internal int WatchCount => _watches?.Count ?? 0;

    /// <summary>The caller must hold the key's slot lock.</summary>
    internal void AddWatch(KeyWatch watch)
    {
        _watchesByName ??= new(ByteComparer.Instance);
        var named = CollectionsMarshal.GetValueRefOrAddDefault(_watchesByName, watch.Key.ToArray(), out _) ??= [];
        if (named.Exists(known => known.Slot == watch.Slot))
        {
            return;
        }

        named.Add(watch);
        (_watches ??= []).Add(watch);
        Context.Store.Table(watch.Slot).Watch(watch);
    }

    /// <summary>Adds an already broken watch, which is not registered in any table.</summary>
    internal void AddBrokenWatch(byte[] key)
    {
        if (!HasBrokenWatch)
        {
            (_watches ??= []).Add(new KeyWatch(0, key) { IsBroken = true });
        }
    }

    /// <summary>Removes all watches. Takes their slot locks.</summary>
    internal void DropWatches()
    {
        if (_watches is not null)
        {
            Unwatch(_watches);
            (_watches, _watchesByName) = (null, null);
        }
    }

    /// <summary>True if no watched key is in another slot.</summary>
    internal bool WatchesOnly(int slot) => _watches is null || _watches.TrueForAll(watch => watch.Slot == slot);

    /// <summary>True if a watched key is known to have changed; takes no lock.</summary>
    internal bool HasBrokenWatch => _watches?.Exists(watch => watch.IsBroken) == true;

    /// <summary>True if a watched key changed. Takes the slot locks, because expiry counts as a change.</summary>
    internal bool IsWatchBroken(long nowMs)
    {
        foreach (var watch in _watches ?? [])
        {
            var table = Context.Locks?.Join(watch.Slot) ?? Context.Store.Table(watch.Slot);
            lock (table)
            {
                table.ExpireIfDue(watch.Key, nowMs);
            }
        }

        return HasBrokenWatch;
    }

    private void Unwatch(List<KeyWatch> watches) => _busy.OrLater(() =>
    {
        foreach (var watch in watches)
        {
            for (var isDone = false; !isDone;)
            {
                var table = Context.Store.Table(watch.Slot);
                lock (table)
                {
                    table.Unwatch(watch);
                    isDone = watch.Slot == table.Slot;
                }
            }
        }
    });
}
