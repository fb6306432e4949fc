using System.Text;
using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Simulator.Nodes;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Simulator.Clients;

/// <summary>Clients that write often overlapping points to any node, at every consistency level.</summary>
internal sealed class PointTraffic
{
    private const int Hosts = 3;
    private const int MostPoints = 5;
    private static readonly string[] Measurements = ["cpu", "mem"];
    private static readonly string[] Fields = ["a", "b"];
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(50);

    private readonly Simulation _world;
    private readonly Prng _random;
    private long? _aheadMs;
    private long _last;

    public PointTraffic(Simulation world, Prng random)
    {
        (_world, _random) = (world, random);
        Map = world.Options is { Points: true, TimeSeries: true, Scenario.Lifecycle: not null }
            ? new TopologyPointMap(world, random.Fork())
            : new StaticPointMap(world, random.Fork());
        Oracle = new PointOracle(world);
    }

    public PointMap Map { get; }

    /// <summary>Whether the control plane assigns the owners, so that points move with their shards.</summary>
    public bool FollowsTopology => Map is TopologyPointMap;

    public PointOracle Oracle { get; }

    /// <summary>How far the clocks are ahead of the world's time once healing has corrected them.</summary>
    public long AheadMs => _aheadMs ??= Math.Max(0, _world.Nodes.Max(node => node.Points.Clock.AheadMs));

    private TimeSpan LongestPause => TimeSpan.FromSeconds(FollowsTopology ? 1 : 3);

    public void Start() => Next();

    public void Write(SimulatedNode node, Consistency level) =>
        node.Points.After(TimeSpan.Zero, () => CoordinatedWrite.Begin(node, _world, Draw(), level));

    private void Next() => _world.Queue.At(_world.Now + _random.Between(ShortestPause, LongestPause), () =>
    {
        if (!_world.IsHealing)
        {
            if (_world.Nodes[_random.Below(_world.Nodes.Count)] is { Up: true, IsPaused: false } node)
            {
                // Mostly use the level that the cluster's mode implies.
                var (batch, level) = (Draw(), _random.Chance(0.5) ? null : (Consistency?)_random.Below(4));
                node.Points.After(TimeSpan.Zero, () => CoordinatedWrite.Begin(node, _world, batch, level));
            }

            Next();
        }
    });

    /// <summary>A few points whose values are the write's number. Their times fall on a few slices and instants of two
    /// anti-entropy windows.</summary>
    private PointBatch Draw()
    {
        var batch = new PointBatch();
        _last++;
        for (var points = 1 + _random.Below(MostPoints); points > 0; points--)
        {
            var (measurement, host) = (Measurements[_random.Below(Measurements.Length)], $"h{_random.Below(Hosts)}");
            if (!batch.Begin(Encoding.UTF8.GetBytes($"{measurement},host={host}")))
            {
                batch.Series.Begin(Encoding.UTF8.GetBytes(measurement));
                batch.Series.Tag("host"u8, Encoding.UTF8.GetBytes(host));
                batch.Series.Complete();
            }

            var fields = 1 + _random.Below(3); // one, the other, both
            for (var field = 0; field < Fields.Length; field++)
            {
                if ((fields >> field & 1) != 0)
                {
                    batch.Integer(Encoding.UTF8.GetBytes(Fields[field]), _last);
                }
            }

            batch.End(Time());
        }

        return batch;
    }

    private long Time() =>
        (Simulation.WallClockStart * 1_000_000) + ((long)_random.Below(2) << ShardWindows.WindowBits) + ((long)_random.Below(20) << ShardWindows.SliceBits) + ((long)_random.Below(2) << ShardWindows.MomentBits);
}
