using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.ControlPlane.Placement;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary>Refuses a change for which some node lacks memory or disk space. Keys count as even over a shard's slots.</summary>
internal sealed class RoomCheck
{
    /// <summary>What is stored needs as much again for its snapshot or its compaction.</summary>
    private const int DiskPerByte = 2;

    private readonly ClusterView _view;
    private readonly double[] _bytesBefore = new double[HashSlot.Count + 1]; // by slot

    public RoomCheck(ClusterView view)
    {
        _view = view;
        foreach (var primary in view.Primaries.Where(primary => primary.Report is not null))
        {
            var perSlot = (double)primary.Report!.Info.Number("used_memory_dataset") / Math.Max(1, primary.SlotCount);
            foreach (var slot in primary.Ranges.Slots())
            {
                _bytesBefore[slot + 1] = perSlot;
            }
        }

        for (var slot = 1; slot <= HashSlot.Count; slot++)
        {
            _bytesBefore[slot] += _bytesBefore[slot - 1];
        }
    }

    /// <summary>For moves of slots between the shards of a manual cluster.</summary>
    public CliFailure? Of(IReadOnlyList<Move> moves) => Refusal(_view.Machines.Select(machine =>
    {
        var shards = _view.MembersOn(machine).Select(member => member.IsPrimary ? member.Id : member.PrimaryId).ToList();
        var gain = moves.Where(move => shards.Contains(move.Target)).Sum(move => BytesIn(move.Ranges));
        return Lack(machine, gain, rangeGain: 0);
    }));

    /// <summary>For a plan of the placement controller, which also moves the claims and points of a draining node.</summary>
    public CliFailure? Of(Topology now, PlacementPreview plan)
    {
        var staying = _view.Machines.Where(machine => !plan.Result.IsDraining(_view.RecordOf(machine)?.Id ?? default)).ToList();
        var leaving = _view.Machines.Except(staying).Where(machine => !_view.IsDraining(machine));
        var rangeGain = staying.Count < PlacementSettings.Copies ? 0 : leaving.Sum(machine => machine.RangeBytes) / staying.Count;
        return Refusal(
            from machine in staying
            let id = _view.RecordOf(machine)?.Id ?? default
            let peak = plan.States.Append(plan.Result).Max(state => BytesOn(state, id))
            select Lack(machine, peak - BytesOn(now, id), rangeGain));
    }

    private static CliFailure? Refusal(IEnumerable<string?> lacks) => lacks.OfType<string>().ToList() is [_, ..] found
        ? CliFailure.Failed(
            $"this does not fit: {string.Join("; ", found)}. Add a node, raise the limit or delete data first. "
            + "Nothing was changed.")
        : null;

    private double BytesIn(IEnumerable<SlotRange> ranges) =>
        ranges.Sum(range => _bytesBefore[range.End + 1] - _bytesBefore[range.Start]);

    /// <summary>Slots on their way count at both ends.</summary>
    private double BytesOn(Topology topology, NodeId machine) => topology.MembersOn(machine).Sum(member =>
        BytesIn(topology.RangesOf(member.IsPrimary ? member.Id : member.PrimaryId))
        + topology.Migrations.Where(move => move.State == MigrationState.Running && move.Target == member.ShardId)
            .Sum(move => BytesIn(move.Ranges)));

    /// <summary>Null if the machine has room for so many more bytes of keys, and of claims and points.</summary>
    private string? Lack(MemberView machine, double keyGain, long rangeGain)
    {
        var reports = _view.MembersOn(machine).Where(HoldsSlots).DefaultIfEmpty(machine)
            .Select(member => member.Report).OfType<NodeReport>().ToList();
        var (used, limit) = (reports.Sum(report => report.MemoryBytes), reports.Sum(report => report.Info.Number("maxmemory")));
        var evicts = machine.Report?.Info.GetValueOrDefault("maxmemory_policy")?.StartsWith("allkeys", StringComparison.Ordinal);
        if (keyGain >= 1 && limit > 0 && evicts == false && used + keyGain > limit)
        {
            return $"{machine.Address} would need {Say.Bytes(used + keyGain)} of memory, and its maxmemory is {Say.Bytes(limit)}";
        }

        var needed = DiskPerByte * (Math.Max(0, keyGain) + rangeGain);
        return needed >= 1 && machine.DiskSpare is { } spare && needed > spare
            ? $"{machine.Address} would need {Say.Bytes(needed)} more on its disk, and has {Say.Bytes(Math.Max(0, spare))} to spare"
            : null;
    }

    /// <summary>Those that do share their node's <c>maxmemory</c>. Each of the others reports all of it.</summary>
    private bool HoldsSlots(MemberView member) => (member.IsPrimary ? member : _view.Find(member.PrimaryId))?.SlotCount > 0;
}
