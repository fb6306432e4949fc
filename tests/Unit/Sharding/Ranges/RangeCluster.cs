using System.Text;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Sharding.Ranges;

/// <summary>A cluster whose members keep assertions, with short ways to change its ranges as they stand now.</summary>
internal sealed class RangeCluster
{
    /// <param name="members">Nodes 1.. of that many, all of which keep assertions.</param>
    /// <param name="owners">By shard; nothing is defined without.</param>
    public RangeCluster(int members, params int[][] owners)
    {
        Cluster = Cluster.Of(members);
        for (var number = 1; number <= members; number++)
        {
            Keep(number);
        }

        if (owners.Length > 0)
        {
            Assert.Equal(CommandResult.Ok, Define(owners));
        }
    }

    public Cluster Cluster { get; }

    public Topology Topology => Cluster.Topology;

    public MetaRange Map => Topology.Ranges;

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static RangeOwner Serving(int number) => new(Cluster.Member(number), true);

    public static RangeOwner Coming(int number) => new(Cluster.Member(number), false);

    public CommandResult Keep(int number, bool keeps = true) => Cluster.Do(id => new TopologyCommand.KeepRanges(id, RangeKind.Assertions, Cluster.Member(number), keeps));

    public CommandResult Define(params int[][] owners) => Cluster.Do(id => new TopologyCommand.DefineRanges(id, [.. owners.Select(Members)]));

    public CommandResult Split(ulong range, string key) =>
        Cluster.Do(id => new TopologyCommand.SplitRange(id, range, GenerationOf(range), Bytes(key)));

    public CommandResult Merge(ulong left, ulong right) =>
        Cluster.Do(id => new TopologyCommand.MergeRanges(id, left, GenerationOf(left), right, GenerationOf(right)));

    public CommandResult Move(ulong range, params int[] owners) =>
        Cluster.Do(id => new TopologyCommand.MoveRange(id, range, GenerationOf(range), Members(owners)));

    public CommandResult CaughtUp(ulong range, int number) =>
        Cluster.Do(id => new TopologyCommand.RangeCaughtUp(id, range, GenerationOf(range), Cluster.Member(number)));

    public ulong GenerationOf(ulong range) => Map.Find(range)?.Generation ?? 0;

    private static NodeId[] Members(int[] numbers) => [.. numbers.Select(Cluster.Member)];
}
