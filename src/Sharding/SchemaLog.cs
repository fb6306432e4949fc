using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>The newest committed changes of the time-series schema. The stores hold all earlier ones.</summary>
/// <param name="Index">The number of the last change.</param>
/// <param name="Tail">The last changes, oldest first. Only the time-series model reads their bytes.</param>
/// <param name="Horizon">Deletions up to this <see cref="HybridTime.Packed"/> time are forgotten.</param>
internal sealed record SchemaLog(ulong Index, IReadOnlyList<byte[]> Tail, ulong Horizon)
{
    /// <summary>The index that stands for whatever the stores had merged before the first committed change.</summary>
    public const ulong MergedIndex = 1;

    /// <summary>Leaves room for the rest of a command in a proposal of 1 MiB.</summary>
    public const int MaxEntryBytes = (1 << 20) - 256;

    public const string Outdated = "TRYAGAIN The schema or the members have changed at the same time";

    private const int MaxTailEntries = 64;
    private const int MaxTailBytes = 64 << 10;

    public static SchemaLog Empty { get; } = new(MergedIndex, [], Horizon: 0);

    /// <summary>The index before the tail. A store that is further behind must fetch the schema from a peer.</summary>
    public ulong Base => Index - (ulong)Tail.Count;

    public bool IsEmpty => Index == MergedIndex && Horizon == 0;

    /// <summary>A proposer has confirmed that a majority stores its index, so older entries can be trimmed.</summary>
    public static (Topology, CommandResult) Append(Topology topology, TopologyCommand.ChangeSchema change)
    {
        var log = topology.Schema;
        if (change.BasedOn != log.Index)
        {
            return (topology, new CommandResult.Refused(Outdated));
        }

        List<byte[]> tail = [.. log.Tail.TakeLast(MaxTailEntries - 1), change.Entry];
        while (tail.Count > 1 && tail.Sum(entry => entry.Length) > MaxTailBytes)
        {
            tail.RemoveAt(0);
        }

        return (topology with { Schema = log with { Index = log.Index + 1, Tail = tail } }, CommandResult.Ok);
    }

    public static (Topology, CommandResult) Forget(Topology topology, TopologyCommand.ForgetDeletions forget)
    {
        if (topology.Machines.Any(node => topology.HasPointsOn(node) && !forget.ConfirmedBy.Contains(node.Id)))
        {
            return (topology, new CommandResult.Refused(Outdated));
        }

        var horizon = Math.Max(topology.Schema.Horizon, forget.Through);
        return (topology with { Schema = topology.Schema with { Horizon = horizon } }, CommandResult.Ok);
    }

    public static SchemaLog Read(ref ByteReader reader)
    {
        List<byte[]> tail = [];
        var log = new SchemaLog(reader.Varint(), tail, reader.UInt64());
        for (var left = reader.Count(MaxTailEntries); left > 0; left--)
        {
            tail.Add(reader.Bytes(MaxEntryBytes).ToArray());
        }

        if (log.IsEmpty || log.Index < MergedIndex + (ulong)tail.Count)
        {
            reader.Fail();
        }

        return log;
    }

    public void Write(ByteWriter writer)
    {
        writer.Varint(Index);
        writer.UInt64(Horizon);
        writer.Varint((ulong)Tail.Count);
        foreach (var entry in Tail)
        {
            writer.Bytes(entry);
        }
    }
}
