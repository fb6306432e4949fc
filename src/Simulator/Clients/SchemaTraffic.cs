using Trefoil.Primitives;
using Trefoil.Simulator.Nodes;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Clients;

/// <summary>Clients that create and drop databases, delete points and write both types, through any node.</summary>
internal sealed class SchemaTraffic(Simulation world)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(600);

    private readonly Prng _random = new(world.Options.Seed + (47UL << 40));
    private long _written;

    public SchemaOracle Oracle { get; } = new(world);

    public void Start() => world.Queue.At(world.Now + _random.Between(TimeSpan.Zero, LongestPause), () =>
    {
        if (world.IsHealing)
        {
            return;
        }

        var running = world.Nodes.Where(node => node is { Up: true, IsPaused: false }).ToList();
        if (running.Count > 0 && running[_random.Below(running.Count)] is var node)
        {
            node.Points.After(TimeSpan.Zero, () => Request(node));
        }

        Start();
    });

    private void Request(SimulatedNode node)
    {
        if (node.Points.Schema!.View is not { IsOrdered: true, IsActive: true } || !world.Points.Map.TakesWrites(node))
        {
            return;
        }

        var (database, measurement) = ($"d{_random.Below(2)}", $"m{_random.Below(2)}");
        var fromNs = TypedPoint.TimeOf(_written - _random.Below(60));
        StoreChange? change = _random.Below(100) switch
        {
            < 8 => new StoreChange.CreateDatabase(database),
            < 10 => new StoreChange.DropDatabase(database),
            < 15 => new StoreChange.DropMeasurement(database, measurement),
            < 25 => new StoreChange.Delete(database, SeriesSelector.All, fromNs, fromNs + 20),
            _ => null,
        };
        if (change is null)
        {
            new TypedWrite(node, Oracle, new(++_written, database, measurement, _random.Chance(0.3), world.Now)).Begin();
        }
        else
        {
            node.Points.Schema.Change(change, Oracle.Begin(node, change));
        }
    }
}
