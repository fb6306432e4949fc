using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Tracking;

/// <summary>Which clients of this node may have cached which keys. Thread-safe.</summary>
/// <remarks>Reads and changes are both recorded under the key's slot lock, so no change falls between a read and its
/// entry. The lock order is slot, table, tracker. As in Valkey, a name stands for that key in every database. The store
/// reports to the table only while a client is tracking.</remarks>
internal sealed class TrackingTable(
    ShardMember member, ClientRegistry clients, Func<Connection, byte[], int, bool> mayRead) : IKeyObserver
{
    /// <summary>The table's maximum size. Under a memory limit, it also takes at most a sixteenth of that.</summary>
    private const long MaxBytes = 512L << 20;

    /// <summary>Keys that one call evicts beyond those it adds, so that a lowered limit stalls no client.</summary>
    private const int ReadEffort = 16, TrimEffort = 10_000;

    [ThreadStatic]
    private static Tracker? _writer;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, Tracker> _trackers = [];
    private readonly Dictionary<byte[], HashSet<Tracker>> _prefixes = new(ByteComparer.Instance);
    private int[] _prefixLengths = []; // distinct and ascending
    private TrackedKeys _keys = new();
    private volatile bool _isFlushOwed; // to every tracker, so that the flush of one more slot need not visit them

    /// <summary>The client whose write command runs on this thread, for NOLOOP.</summary>
    public static Tracker? Writer { get => _writer; set => _writer = value; }

    public ClientRegistry Clients => clients;

    /// <summary>Whether a client may be notified about a key in a database.</summary>
    public Func<Connection, byte[], int, bool> MayRead => mayRead;

    public (int Clients, int Keys, long Items, int Prefixes) Counts
    {
        get
        {
            lock (_lock)
            {
                return (_trackers.Count, _keys.Count, _keys.Items, _prefixes.Count);
            }
        }
    }

    public Tracker[] Trackers
    {
        get
        {
            lock (_lock)
            {
                return [.. _trackers.Values];
            }
        }
    }

    /// <summary>Starts tracking or changes its options. Runs on the client's event loop.</summary>
    public void Start(Connection client, TrackingOptions options)
    {
        lock (_lock)
        {
            var tracker = _trackers[client.Id] = (Tracker)(client.Tracker ??= new Tracker(client, this, options));
            tracker.Options = options;
            foreach (var prefix in options.Prefixes.Select(Encoding.Latin1.GetBytes))
            {
                _prefixes.TryAdd(prefix, []);
                _prefixes[prefix].Add(tracker);
                _prefixLengths = _prefixLengths.Contains(prefix.Length) ? _prefixLengths
                    : [.. _prefixLengths.Append(prefix.Length).Order()];
            }

            (member.Store.Tracking, _isFlushOwed) = (this, false);
        }
    }

    /// <summary>Runs on the client's event loop. Does nothing if the client is not tracking.</summary>
    public void Stop(Connection client)
    {
        if (client.Tracker is not Tracker tracker)
        {
            return;
        }

        lock (_lock)
        {
            client.Tracker = null;
            _trackers.Remove(client.Id);
            var before = _prefixes.Count;
            foreach (var prefix in tracker.Options.Prefixes.Select(Encoding.Latin1.GetBytes))
            {
                _ = _prefixes[prefix].Remove(tracker) && _prefixes[prefix].Count == 0 && _prefixes.Remove(prefix);
            }

            if (_prefixes.Count != before)
            {
                _prefixLengths = [.. _prefixes.Keys.Select(prefix => prefix.Length).Distinct().Order()];
            }

            if (_trackers.Count == 0)
            {
                (member.Store.Tracking, _keys) = (null, new());
            }
        }

        tracker.Finish();
    }

    /// <summary>After a read-only command, while the locks of its keys are still held.</summary>
    public void Remember(Tracker tracker, CommandContext context, CommandSpec spec)
    {
        var keys = context.Keys;
        keys.Clear();
        if (!tracker.TracksReads || !KeyExtractor.TryFind(spec, context.Words, 0, keys))
        {
            return;
        }

        if (context.Deferred is not null)
        {
            tracker.Awaited = [.. keys.Select(key => context[key.Position].ToArray())];
            return;
        }

        lock (_lock)
        {
            foreach (var (position, _) in keys)
            {
                _keys.Add(context[position], tracker.Client.Id);
            }

            Evict(keys.Count + ReadEffort);
        }
    }

    /// <summary>Under the slot's lock. An expiry is never a client's own write, so NOLOOP does not apply.</summary>
    public void Changed(ReadOnlySpan<byte> key, int database, bool isExpiry = false)
    {
        var silent = !isExpiry && _writer is { Options.NoLoop: true } writer ? writer : null;
        lock (_lock)
        {
            Invalidate(key, silent);
            byte[]? name = null;
            var prefixes = _prefixes.GetAlternateLookup<ReadOnlySpan<byte>>();
            for (var i = 0; i < _prefixLengths.Length && _prefixLengths[i] <= key.Length; i++)
            {
                if (!prefixes.TryGetValue(key[.._prefixLengths[i]], out var prefix, out var trackers))
                {
                    continue;
                }

                foreach (var tracker in trackers)
                {
                    if (tracker != silent)
                    {
                        tracker.Invalidate(name ??= key.ToArray(), prefix, database);
                    }
                }
            }
        }
    }

    /// <summary>Tells every tracking client to drop all that it has cached.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            _keys = _keys.Count == 0 ? _keys : new();
            if (!_isFlushOwed)
            {
                _isFlushOwed = true;
                foreach (var tracker in _trackers.Values)
                {
                    tracker.Invalidate(null);
                }
            }
        }
    }

    /// <summary>Called when a tracker has taken its invalidations, so its client may cache again.</summary>
    public void Sending() => _isFlushOwed = false;

    /// <summary>Evicts some of the keys that exceed the limits.</summary>
    public void Trim()
    {
        lock (_lock)
        {
            Evict(TrimEffort);
        }
    }

    /// <summary>Invalidates the oldest keys while over a limit. The byte limit applies at any effort.</summary>
    private void Evict(int effort)
    {
        var (maxKeys, room) = (member.Settings.TrackingTableMaxKeys, member.Settings.MemoryRoom);
        var maxBytes = room > 0 ? Math.Min(room / 16, MaxBytes) : MaxBytes;
        while ((maxKeys > 0 && _keys.Count > maxKeys && effort-- > 0) || _keys.Bytes > maxBytes)
        {
            Invalidate(_keys.Oldest, silent: null);
        }
    }

    private void Invalidate(ReadOnlySpan<byte> key, Tracker? silent)
    {
        if (_keys.Remove(key) is not var (name, first, others))
        {
            return;
        }

        Tell(first);
        foreach (var id in others ?? Enumerable.Empty<long>())
        {
            Tell(id);
        }

        void Tell(long id)
        {
            if (_trackers.TryGetValue(id, out var tracker) && tracker != silent && !tracker.Options.Broadcasts)
            {
                tracker.Invalidate(name);
            }
        }
    }
}
