using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Keeps the catalog's room for writes that this node has admitted for others. Any thread.</summary>
/// <remarks>A write has no id when it is admitted, so it is recognized by its database and length. One that has lost
/// points meanwhile, or never comes, keeps its room until it could have timed out.</remarks>
internal sealed class PromisedRoom(TimeProvider time)
{
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly List<Promise> _open = []; // also the lock

    /// <summary>Takes a reservation over, and disposes it once the write is stored.</summary>
    public async Task KeepAsync(string database, int length, CatalogRoom.Reservation reserved)
    {
        var promise = new Promise(database, length, reserved, new());
        lock (_open)
        {
            _open.Add(promise);
        }

        await promise.Kept.Task.WaitAsync(Patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_open)
        {
            _open.Remove(promise);
        }

        reserved.Dispose();
    }

    public void Stored(PointWrite write)
    {
        Promise? promise = null;
        lock (_open)
        {
            for (var i = 0; i < _open.Count && promise is null; i++)
            {
                if (_open[i].Length == write.Points.Length && _open[i].Database == write.Database)
                {
                    promise = _open[i];
                    _open.RemoveAt(i);
                }
            }
        }

        promise?.Reserved.Dispose();
        promise?.Kept.SetResult();
    }

    private sealed record Promise(
        string Database, int Length, CatalogRoom.Reservation Reserved, TaskCompletionSource Kept);
}
