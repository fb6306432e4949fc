using System.Diagnostics;
using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Output;
using Trefoil.KeyValue.Settings;

namespace Trefoil.KeyValue.Eviction;

/// <summary>Enforces <c>maxmemory</c> by evicting keys according to the policy, or refusing growth.</summary>
/// <remarks>Keys, values, indexes and tables are counted exactly, and client buffers as of the last second. Slab holes
/// do not count; <see cref="MemoryUpkeep"/> closes them. Nor does the output in the <see cref="OutputBudget"/>, or slow
/// readers would cost others their keys and writes. Below the limit, a command costs one comparison.</remarks>
internal sealed class MemoryLimit(ShardMember member, ClientRegistry clients, SlotHolds holds, LatencyMonitor latency)
{
    /// <summary>Keys evicted between two clock reads.</summary>
    private const int KeysPerLook = 16;

    private const int BufferLookMs = 1000;

    private static readonly TimeSpan TickBudget = TimeSpan.FromMilliseconds(5);

    private long _bufferBytes;
    private long _buffersLookedMs;
    private long _exceededSince;
    private long _exceededMs;
    private long _warnAgainMs;

    public MemoryUpkeep Upkeep { get; } = new(member.Store);

    /// <summary>Bytes that count towards the limit.</summary>
    public long Used => member.Store.Bytes + member.Store.OverheadBytes + Volatile.Read(ref _bufferBytes);

    /// <summary>Bytes of keys and all client buffers.</summary>
    public long Total => Used + OutputBytes;

    /// <summary>This member's part of the unsent output, which has a bound of its own.</summary>
    public long OutputBytes => member.Group.Output.Bytes / Math.Max(1, member.Group.Count);

    /// <summary>Bytes in client buffers, as of the last sample.</summary>
    public long BufferBytes => Volatile.Read(ref _bufferBytes) + OutputBytes;

    /// <summary>The highest usage that a tick has seen, in bytes.</summary>
    public long Peak { get; private set; }

    public bool IsExceeded
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => member.Settings.MaxMemory > 0 && Used > member.MaxMemory;
    }

    /// <summary>A replica stays below the available memory, so that its keys can be loaded again at the next start.</summary>
    public bool IsTooFullToCopy =>
        member.Settings.MemoryRoom is > 0 and var room && member.Group.StoredBytes > room / 8 * 7;

    /// <summary>While a link that is faster than the writes copies the keys, fewer bytes than theirs are written.</summary>
    public long SpareForBacklog => member.Settings.MemoryRoom is > 0 and var room
        ? Math.Min(member.Store.Bytes, Math.Max(0, room - member.Group.StoredBytes) / 2 / member.Group.Count)
        : member.Store.Bytes;

    /// <summary>The query buffers of all clients together take more than the process can spare.</summary>
    public bool AreQueriesTooLarge =>
        member.Settings.MemoryRoom is > 0 and var room && member.Group.QueryBytes > room / 4;

    /// <summary>Total milliseconds over the limit, since start or CONFIG RESETSTAT.</summary>
    public long ExceededMs => Volatile.Read(ref _exceededMs);

    /// <summary>Milliseconds since usage went over the limit; 0 while it is within the limit.</summary>
    public long ExceededForMs => Since(Volatile.Read(ref _exceededSince));

    /// <summary>Evicts until within the limit or out of time. False if over it with nothing left to evict.</summary>
    /// <remarks>Nothing is evicted while the gate is closed (growing commands are parked), and only its primary evicts
    /// for a replica. Frozen slots keep their keys; if nothing else can be evicted, the limit waits for them.</remarks>
    public bool TryMakeRoom() =>
        !member.Gate.MayRun || TryMakeRoom(CommandBudget(member.Settings.EvictionTenacity))
            || (CanEvict && holds.AnyFrozen);

    /// <summary>For background work, without a time limit. False if over the limit with nothing to evict.</summary>
    public bool TryMakeAllRoom()
    {
        while (IsExceeded)
        {
            if (!TryMakeRoom(TickBudget))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Sets the limit of the <see cref="OutputBudget"/> from the memory that the keys leave.</summary>
    public void BoundOutput() => member.Group.Output.Limit = OutputBound;

    /// <summary>Called about ten times a second.</summary>
    public void Tick(long nowMs)
    {
        if (nowMs - _buffersLookedMs >= BufferLookMs)
        {
            _buffersLookedMs = nowMs;
            Volatile.Write(ref _bufferBytes, clients.All.Sum(CountedBuffersOf));
        }

        BoundOutput();
        member.Group.Output.Tend();
        if (IsExceeded)
        {
            _ = !member.Gate.MayRun || TryMakeRoom(TickBudget);
        }
        else
        {
            Kept();
        }

        Peak = Math.Max(Peak, Total);
        Upkeep.Tick();
    }

    /// <summary>For a replica, which cannot evict: whether it has memory for more of its primary's records.</summary>
    public bool MayCopyMore()
    {
        if (!IsTooFullToCopy)
        {
            return true;
        }

        WarnOfFullCopy();
        return false;
    }

    /// <summary>The limit for a store loaded alongside this server's own; null if unlimited.</summary>
    public LoadLimit? LimitAside(Keyspace aside) =>
        member.Settings.MemoryRoom is > 0 and var room ? new LoadLimit(aside, room - member.Group.KeyBytes) : null;

    /// <summary>False if a snapshot of this size cannot be loaded. Keys take at least as much memory as their file.</summary>
    public bool MayHold(long snapshotBytes) => member.Settings.MemoryRoom is not (> 0 and var room) || snapshotBytes <= room;

    /// <summary>Warns, and returns the reason for the replica's report.</summary>
    public string RefuseCopy()
    {
        WarnOfFullCopy();
        return "the primary's keys do not fit in this node's memory. Raise its limit and restart it";
    }

    /// <summary>Warns at most once a minute.</summary>
    public void WarnOfFullCopy()
    {
        if (member.NowMs >= _warnAgainMs)
        {
            _warnAgainMs = member.NowMs + 60_000;
            member.Warn("this replica has no memory for its primary's keys and has stopped copying them. "
                + "Raise its memory limit and restart it");
        }
    }

    public void ResetStatistics() => Volatile.Write(ref _exceededMs, 0);

    /// <summary>The size of a client's buffers, except what the <see cref="OutputBudget"/> has.</summary>
    public static long CountedBuffersOf(Connection client) =>
        client.QueryCapacity + (client.Output.Capacity is <= OutputAccount.FreeBytes and var small ? small : 0L);

    /// <summary>Half of what keys and series leave free. The rest is for garbage and growing buffers.</summary>
    private long OutputBound => member.Settings.MemoryRoom is > 0 and var room
        ? Math.Min(Math.Max((room - member.Group.StoredBytes) / 2, room / 8), OutputBudget.DefaultLimit)
        : OutputBudget.DefaultLimit;

    private bool CanEvict =>
        member.Settings.MaxMemoryPolicy != EvictionPolicy.NoEviction && !member.Store.IsInImportMode
        && member.Store.WriteRefusal is null;

    /// <summary>Redis' scale: linear up to half a millisecond, then 15% more per step. Later commands and the tick
    /// evict whatever remains when the budget runs out.</summary>
    private static TimeSpan CommandBudget(int tenacity) => tenacity switch
    {
        <= 10 => TimeSpan.FromMicroseconds(50 * tenacity),
        < 100 => TimeSpan.FromMicroseconds(500 * Math.Pow(1.15, tenacity - 10)),
        _ => TimeSpan.MaxValue,
    };

    private bool TryMakeRoom(TimeSpan budget)
    {
        var settings = member.Settings;
        if (_exceededSince == 0)
        {
            _exceededSince = Stopwatch.GetTimestamp();
        }

        if (!CanEvict)
        {
            return false;
        }

        var start = Stopwatch.GetTimestamp();
        var ran = Evict(settings, start, budget);
        if (latency.ThresholdMs > 0)
        {
            latency.Observe(
                LatencyMonitor.EvictionCycle, (long)Stopwatch.GetElapsedTime(start).TotalMilliseconds, member.NowMs);
        }

        return ran;
    }

    private bool Evict(ServerSettings settings, long start, TimeSpan budget)
    {
        for (var removed = 1; member.Store.EvictOne(settings.MaxMemoryPolicy, settings.MaxMemorySamples); removed++)
        {
            Upkeep.Evicted();
            if (!IsExceeded)
            {
                Kept();
                return true;
            }

            if (removed % KeysPerLook == 0 && Stopwatch.GetElapsedTime(start) >= budget)
            {
                return true;
            }
        }

        // Another thread may have evicted the last evictable keys.
        return !IsExceeded;
    }

    private void Kept()
    {
        if (_exceededSince != 0)
        {
            Interlocked.Add(ref _exceededMs, Since(Interlocked.Exchange(ref _exceededSince, 0)));
        }
    }

    private static long Since(long timestamp) => timestamp == 0 ? 0 : (long)Stopwatch.GetElapsedTime(timestamp).TotalMilliseconds;
}
