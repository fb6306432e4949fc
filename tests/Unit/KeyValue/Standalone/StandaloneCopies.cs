using System.Text;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Commands;
using Trefoil.Unit.KeyValue.Engine.Values;
using Trefoil.Unit.KeyValue.Replication;
using Xunit;

namespace Trefoil.Unit.KeyValue.Standalone;

/// <summary>Starts, changes, saves and compares the copies of a standalone cluster's keys.</summary>
internal static class StandaloneCopies
{
    private static readonly ClusterId Cluster = new(7, 7);

    public static Copy Primary(MemoryDisk disk)
    {
        var copy = Copy.Open(disk, cluster: StandaloneCluster.OfOne());
        copy.Lead(Cluster, 1);
        return copy;
    }

    public static void Snapshot(Copy source, MemoryDisk disk, bool isOfOneLsn, Action betweenSlots)
    {
        disk.CreateDirectory(KeyStorageOptions.SnapshotDirectory);
        using var file = disk.Open(SnapshotFiles.Current, create: true);
        file.Truncate(0);
        using var writer = new SnapshotWriter(file, source.Keys) { History = source.Log.History, IsOfOneLsn = isOfOneLsn };
        Assert.True(writer.Run(source.Log.LastLsn, 0, () =>
        {
            betweenSlots();
            return false;
        }));
    }

    /// <summary>A write of any kind on keys without a hash tag. In a transaction, because some would block.</summary>
    public static bool Change(Copy primary, Prng random)
    {
        var (one, other) = (random.Below(3), random.Below(3));
        primary.Session.Run($"SELECT {one}; MULTI");
        primary.Session.Call(random.Below(100) switch
        {
            < 3 => ["SWAPDB", $"{one}", $"{other}"],
            < 8 => ["MOVE", $"t{"shlez"[random.Below(5)]}{random.Below(3)}", $"{other}"],
            8 when one == 2 => ["FLUSHDB"],
            _ => Write(random),
        });
        primary.Session.Call("EXEC");
        primary.Server.Member.CommitLog();
        return true;
    }

    public static string[] Write(Prng random) =>
        [.. WriteSamples.Draw(random, "").Select(word => word.Replace("{t}", "t", StringComparison.Ordinal))];

    public static string Contents(Copy copy)
    {
        var lines = new List<string>();
        for (var database = 0; database < Tables.Databases; database++)
        {
            copy.Keys.VisitAll(
                long.MinValue,
                entry => lines.Add(
                    $"{database} {Encoding.Latin1.GetString(entry.Key)} {entry.ExpireAtMs} {ValueText.Of(entry)}"),
                database);
        }

        return string.Join('\n', lines.Order(StringComparer.Ordinal));
    }
}
