using Trefoil.Primitives;
using Trefoil.Simulator.Nodes;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Clients;

/// <summary>Clients that change databases and their default policies, delete points and write both types.</summary>
internal sealed class SchemaTraffic(Simulation world)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(600);

    /// <summary>Longer than a refusal takes: the oracle excuses the loss of an open deletion's points.</summary>
    private static readonly TimeSpan AfterStrandedDeletion = TimeSpan.FromSeconds(4);

    private readonly Prng _random = new(world.Options.Seed + (47UL << 40));
    private long _written;
    private int _policies;
    private TimeSpan _nextStrandedDeletion;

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

        if (world.Now >= _nextStrandedDeletion && running.FindAll(IsStranded) is [_, ..] stranded)
        {
            var chosen = stranded[_random.Below(stranded.Count)];
            _nextStrandedDeletion = world.Now + AfterStrandedDeletion;
            chosen.Points.After(TimeSpan.Zero, () => DeleteRecent(chosen));
        }

        Start();
    });

    private bool TakesRequests(SimulatedNode node) =>
        node.Points.Schema!.View is { IsOrdered: true, IsActive: true } && world.Points.Map.TakesWrites(node);

    /// <summary>It takes requests but reaches no majority. That is too rare and brief for chance to find.</summary>
    private bool IsStranded(SimulatedNode node)
    {
        var topology = node.Control.Topology;
        var members = world.Nodes.Where(peer => peer.Up && topology.Find(peer.Identity.Node) is not null);
        return TakesRequests(node) && 2 * members.Count(IsReached) <= topology.Machines.Count;

        bool IsReached(SimulatedNode peer) =>
            !world.Network.IsCut(node.Index, peer.Index) && !world.Network.IsCut(peer.Index, node.Index);
    }

    private void DeleteRecent(SimulatedNode node)
    {
        var (fromNs, toNs) = (TypedPoint.TimeOf(_written - 60), TypedPoint.TimeOf(_written));
        var change = new StoreChange.Delete($"d{_random.Below(2)}", SeriesSelector.All, fromNs, toNs);
        if (TakesRequests(node))
        {
            node.Points.Schema!.Change(change, Oracle.Begin(node, change));
        }
    }

    private void Request(SimulatedNode node)
    {
        if (!TakesRequests(node))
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
            < 29 => new StoreChange.CreatePolicy(database, new($"p{++_policies}"), MakeDefault: true),
            _ => null,
        };
        if (change is null)
        {
            new TypedWrite(node, Oracle, new(++_written, database, measurement, _random.Chance(0.3), world.Now)).Begin();
        }
        else
        {
            var ended = Oracle.Begin(node, change);
            node.Points.Schema!.Change(change, result =>
            {
                ended(result);
                ReadAfter(change);
            });
        }
    }

    /// <summary>A node lacks a new policy only for a moment, so all read at once.</summary>
    private void ReadAfter(StoreChange change)
    {
        foreach (var node in world.Nodes.Where(node => node.Up && change is StoreChange.CreatePolicy))
        {
            var shard = _random.Below(4);
            node.Points.After(TimeSpan.Zero, () => node.Points.Barriers.Read(new(map => [.. map.OfShard(shard)])));
        }
    }
}
