using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Encodings;
using Trefoil.KeyValue.Store;

namespace Trefoil.KeyValue.Tracking;

/// <summary>Which clients of this node may have cached which keys. Thread-safe.</summary>
/// <remarks>
/// A read is remembered, and a change reported, under the lock of the key's slot, so no change falls between a read and
/// its entry. Locks nest as slot, table, tracker. As in Valkey, a name stands for the key in every database.
/// The store knows of the table only while somebody tracks.
/// </remarks>
internal sealed class TrackingTable(
    ShardMember member, ClientRegistry clients, Func<Connection, byte[], int, bool> mayRead) : IKeyObserver
{
    /// <summary>The table's size if the process has no memory limit. With one, it takes at most a sixteenth.</summary>
    private const long MaxBytes = 512L << 20;

    /// <summary>Keys that one call evicts beyond those that it adds, so that a lowered limit stalls nobody.</summary>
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

    /// <summary>Whether a client may be told of a key in a database.</summary>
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

    /// <summary>On the client's flow: starts tracking, or changes its options.</summary>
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

    /// <summary>On the client's flow. Does nothing if it does not track.</summary>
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

    /// <summary>Under the slot's lock. An expiry is nobody's own write, even if their command finds it.</summary>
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

    /// <summary>A tracker has taken what it was owed, and its client may cache again.</summary>
    public void Sending() => _isFlushOwed = false;

    /// <summary>Evicts some of the keys that exceed the limits.</summary>
    public void Trim()
    {
        lock (_lock)
        {
            Evict(TrimEffort);
        }
    }

    /// <summary>
    /// Invalidates the oldest keys while there are too many. The limit of bytes is kept at any effort.
    /// </summary>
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
