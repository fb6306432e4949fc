using Trefoil.Simulator.Nodes;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Planting;

/// <summary>Bugs in a process's use of its disk.</summary>
internal static class DiskBugs
{
    /// <summary>Reports file contents as durable without syncing them.</summary>
    internal sealed class NoSync : Sabotage
    {
        public override IDisk Disk(SimulatedNode node, IDisk disk) => new CarelessDisk(disk) { SyncsFiles = false };
    }

    /// <summary>Renames a file without syncing the directory.</summary>
    internal sealed class NoDirectorySync : Sabotage
    {
        public override IDisk Disk(SimulatedNode node, IDisk disk) => new CarelessDisk(disk) { SyncsDirectories = false };
    }
}
