using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Simulator.Clients;

/// <summary>Clients that read claims or points through any node, from one shard or from all.</summary>
internal sealed class ReadTraffic(Simulation world, RangeKind kind)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly Prng _random = new(world.Options.Seed + ((45UL + (ulong)kind) << 40));

    public void Start() => world.Queue.At(world.Now + _random.Between(TimeSpan.Zero, LongestPause), () =>
    {
        if (!world.IsHealing)
        {
            Read();
            Start();
        }
    });

    private void Read()
    {
        var node = world.Nodes[_random.Below(world.Nodes.Count)];
        var shard = _random.Chance(0.5) ? _random.Below(4) : (int?)null;
        if (node is { Up: true, IsPaused: false })
        {
            var barriers = kind == RangeKind.Assertions ? node.Claims.Barriers : node.Points.Barriers;
            barriers.Read(new(map => shard is { } only ? [.. map.OfShard(only)] : map.Ranges)
            {
                IsByNode = kind == RangeKind.Assertions,
            });
        }
    }
}
