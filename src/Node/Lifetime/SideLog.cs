using Microsoft.Extensions.Logging;

namespace Trefoil.Node.Lifetime;

/// <summary>The log of Raft, or one of hints. A node whose peers are all up can start without it.</summary>
internal sealed record SideLog(string Name)
{
    public static IReadOnlyList<SideLog> All { get; } = [new("raft"), new("hints"), new("hints-ts")];

    /// <summary>Below the data directory, with a final slash.</summary>
    public string Folder => $"wal/{Name}/";

    /// <summary>Call it before any of them is opened.</summary>
    public static void SetAsideMarked(string dataDir, ILogger log, TimeProvider time)
    {
        foreach (var marked in All.Where(each => File.Exists(each.MarkerIn(dataDir))))
        {
            var target = ModelStore.NewAside(dataDir, marked.Name, time.GetUtcNow());
            Directory.Move(Path.Combine(dataDir, marked.Folder), Path.Combine(target, "wal"));
            NodeLog.StoreSetAside(log, marked.Name, target);
        }
    }

    /// <summary>A marker file that makes the next start set this log aside.</summary>
    public string MarkerIn(string dataDir) => Path.Combine(dataDir, Folder, "damaged");
}
