using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Names what this release cannot follow in a committed entry or a snapshot; null if there is none.</summary>
internal static class Unsupported
{
    /// <summary>Also decodes the entry. An empty one has no command.</summary>
    public static string? InEntry(ReadOnlySpan<byte> data, out TopologyCommand? command)
    {
        command = null;
        if (!data.IsEmpty && !TopologyCommandCodec.TryDecode(data, out command))
        {
            return $"a command of kind {data[0]} with {data.Length} bytes";
        }

        return command is TopologyCommand.SetSetting { Key: FeatureLevel.Key } set
            ? InLevel(FeatureLevel.Parse(set.Value))
            : null;
    }

    public static string? InSnapshot(ReadOnlySpan<byte> snapshot) => snapshot switch
    {
        [> TopologyMachine.Format and var format, ..] => $"snapshot format {format}",
        [TopologyMachine.Format, > TopologyCodec.NewestFormat and var format, ..] => $"topology format {format}",
        _ when new TopologyMachine() is var machine && machine.TryRestore(snapshot) =>
            InLevel(FeatureLevel.Of(machine.Topology)),
        _ => null,
    };

    private static string? InLevel(int level) => level > FeatureLevel.Newest ? $"cluster feature level {level}" : null;
}
