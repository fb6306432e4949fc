namespace Trefoil.TimeSeries.Store;

/// <summary>The memory that is left for new series, measurements and fields. Any thread.</summary>
/// <remarks>A write reserves what it may add from its admission until it is stored, so that concurrent ones cannot all
/// take the same room. Copies from other nodes are never refused: their coordinators have admitted them.</remarks>
internal sealed class CatalogRoom(Catalog catalog, IStoreHost host)
{
    private long _reserved;

    public long Used => catalog.Bytes;

    public long Limit => host.CatalogLimit;

    /// <remarks>Reservations are read first, because a write gives its own back after it has become used.</remarks>
    public long Free => Math.Max(0, -Interlocked.Read(ref _reserved) + Limit - Used);

    /// <summary>Whether removed series take a third of the table, or less when room is short. For the writer.</summary>
    public bool IsWorthCompacting => catalog.Series is { DeadBytes: var dead, Bytes: var all }
        && dead > all / (Free < dead ? 16 : 3) && HasRoomToCopy(all - dead);

    /// <summary>Why a point is refused that does not fit.</summary>
    public string Refusal =>
        $"no memory for new series, measurements or fields: those of this node take {Used >> 20} of {Limit >> 20} MiB, "
        + "and this write would add too many. Drop series, delete keys, or give the nodes more memory";

    public Reservation Reserve() => new(this);

    /// <summary>As much again as the limit is kept free for a copy. Peers may have sent series that take it.</summary>
    private bool HasRoomToCopy(long bytes) => bytes - Limit <= Limit - Used || bytes <= Limit / 4;

    /// <summary>What one write has reserved. Disposing gives it back.</summary>
    internal sealed class Reservation(CatalogRoom room) : IDisposable
    {
        private long _bytes;

        public bool IsEmpty => Interlocked.Read(ref _bytes) == 0;

        /// <summary>False, and nothing is reserved, if other writes have taken the room meanwhile.</summary>
        public bool TryAdd(long bytes) => bytes == 0 || TryAdd(bytes, weight: 1);

        /// <summary>Reserves an upper bound, if all reservations then take at most a third of the room.</summary>
        /// <remarks>The rest is for writes that are counted exactly, and for those of other coordinators.</remarks>
        public bool TryAddBound(long bytes) => TryAdd(bytes, weight: 3);

        public void Dispose() => Interlocked.Add(ref room._reserved, -Interlocked.Exchange(ref _bytes, 0));

        private bool TryAdd(long bytes, int weight)
        {
            if (weight * Interlocked.Add(ref room._reserved, bytes) > room.Limit - room.Used)
            {
                Interlocked.Add(ref room._reserved, -bytes);
                return false;
            }

            Interlocked.Add(ref _bytes, bytes);
            return true;
        }
    }
}
