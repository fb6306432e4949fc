using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Static;

/// <summary>Keeps the restore mark in a node of a static cluster, which stores no settings.</summary>
internal static class StaticMark
{
    private const string FileName = "restore-mark";

    /// <summary>Returns why the file cannot be read, or null.</summary>
    public static string? Load(StaticClusterSource source, IDisk disk)
    {
        var stored = AtomicFile.Read(disk, FileName);
        if (stored is AtomicFileResult.Found found)
        {
            Show(source, Encoding.UTF8.GetString(found.Content.Span));
        }

        return stored is AtomicFileResult.Corrupt corrupt
            ? $"{corrupt.Refusal} It names an unfinished restore. Restore into empty data directories."
            : null;
    }

    /// <summary>An empty mark clears it.</summary>
    public static void Store(StaticClusterSource source, IDisk disk, string mark)
    {
        lock (source)
        {
            if (mark.Length > 0)
            {
                AtomicFile.Write(disk, FileName, Encoding.UTF8.GetBytes(mark));
            }
            else if (disk.Exists(FileName))
            {
                disk.Delete(FileName);
                disk.SyncDirectory("");
            }

            Show(source, mark);
        }
    }

    private static void Show(StaticClusterSource source, string mark)
    {
        var others = source.Topology.Settings.Where(setting => setting.Key != PortableSettings.RestoreKey);
        source.ReplaceSettings(mark.Length == 0 ? [.. others] : [.. others, new(PortableSettings.RestoreKey, mark)]);
    }
}
