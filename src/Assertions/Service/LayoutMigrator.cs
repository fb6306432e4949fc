using Trefoil.Assertions.Store;
using Trefoil.Sharding;

namespace Trefoil.Assertions.Service;

/// <summary>Drives the <see cref="LayoutMigration"/> between the commits of a serving node.</summary>
internal static class LayoutMigrator
{
    /// <summary>A step is followed by a pause this many times as long.</summary>
    private const int PauseFactor = 4;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns the number of its steps once the store is migrated.</summary>
    /// <remarks>It waits for the feature level, and while the disk is full.</remarks>
    public static async Task<int> RunAsync(AssertionService service, CancellationToken stop)
    {
        var steps = 0;
        while (!service.Store.IsMigrated)
        {
            var began = service.Time.GetTimestamp();
            var mayStep = service.Host.Level >= FeatureLevel.CompactClaims && !service.Pump.Room.IsShut;
            var hasStepped = mayStep && await service.Pump.MigrateAsync() is PostResult.Stored;
            steps += hasStepped ? 1 : 0;
            await Task.Delay(hasStepped ? service.Time.GetElapsedTime(began) * PauseFactor : Poll, service.Time, stop);
        }

        return steps;
    }
}
