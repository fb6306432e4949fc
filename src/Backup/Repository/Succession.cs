using Trefoil.Backup.Models;

namespace Trefoil.Backup.Repository;

/// <summary>Finds which of a repository's clusters has replaced which, and so whose data is the newest. Pure.</summary>
internal sealed class Succession(Inventory inventory)
{
    /// <summary>The cluster that a user means by its id, the beginning of that, or its name.</summary>
    public string Find(string text)
    {
        var fitting = inventory.Backups.Where(backup => backup.IsOf(text)).Select(backup => backup.ClusterId).Distinct();
        return fitting.ToList() is [var only] ? only : throw Faults.Misconfigured(
            $"--cluster {text} does not name exactly one cluster of {inventory.Location}. {Choices(inventory.Clusters)}");
    }

    /// <summary>The one cluster that nothing has replaced. A follower counts only if it has the latest data.</summary>
    public string Newest(IEnumerable<string> clusters)
    {
        var lasts = clusters.Select(LastOf).Distinct().ToList();
        var activeMs = lasts.Where(cluster => !Follows(cluster)).Max(cluster => (long?)SeenMs(cluster));
        var uncertain = inventory.Clusters.Union(inventory.Archives.Keys).Where(IsUncertain);
        if (lasts.Where(cluster => !IsOlderCopy(cluster)).Union(uncertain).ToList() is not [var newest])
        {
            throw new BackupFailure(
                $"Several clusters are in {inventory.Location}, and none is known to have replaced the others. "
                + Choices(clusters));
        }

        return !inventory.Clusters.Contains(newest) || HasTakenOverUnseen(newest) ? throw Outdated(newest) : newest;

        bool IsOlderCopy(string cluster) => LineageOf(cluster).AppliedMs <= activeMs && !HasTakenOverUnseen(cluster);
    }

    public BackupFailure Outdated(string cluster) => new(
        $"The cluster {cluster} has taken over, and {inventory.Location} cannot restore what it has written since. "
        + $"Use its repository, or take older data from this one. {Choices(inventory.Clusters)}");

    /// <summary>The end of the line of clusters that have replaced one after the other.</summary>
    public string LastOf(string cluster)
    {
        HashSet<string> passed = [cluster];
        while (SuccessorOf(cluster) is { } next && passed.Add(next))
        {
            cluster = next;
        }

        return cluster;
    }

    /// <summary>Whether a cluster has a backup with data from after the one that it has replaced.</summary>
    public bool HasBackupAfter(string cluster, string replaced) => inventory.BackupsOf(cluster).LastOrDefault()?.DataMs
        > (inventory.Promotions.GetValueOrDefault(replaced)?.AtMs ?? SeenMs(replaced));

    /// <summary>As the cluster was seen last.</summary>
    public Lineage LineageOf(string cluster) =>
        SightingsOf(cluster).OrderBy(sighting => sighting.AtMs).LastOrDefault().Lineage
        ?? (inventory.ArchiveOf(cluster).Head is { IsPassive: true } ? Lineage.Partial : Lineage.First);

    public bool Follows(string cluster) => LineageOf(cluster).Follows;

    public string Choices(IEnumerable<string> clusters) =>
        "Choose one with --cluster:" + string.Concat(clusters.Select(cluster => $"\n  {cluster}  {Describe(cluster)}"));

    /// <summary>For people: its name, the time of its newest data, and its place among the others.</summary>
    public string Describe(string cluster)
    {
        var dataMs = inventory.BackupsOf(cluster).Select(backup => backup.DataMs)
            .Append(inventory.ArchiveOf(cluster).Head?.DataMs() ?? 0).Max();
        var place = (SuccessorOf(cluster), LineageOf(cluster)) switch
        {
            ({ } successor, _) => $", replaced by {successor}",
            (_, { Follows: true, Parent: { } source }) => $", a standby of {source}",
            (_, { Parent: { } parent, ParentMs: var ms }) => $", continues {parent} from {UnixTime.Text(ms)}",
            _ => "",
        };
        return (NameOf(cluster) is { } name ? $"{name}, data through {UnixTime.Text(dataMs)}" : "no usable backup") + place;
    }

    /// <summary>A promotion that is noted replaces the source whatever that does later. Any other successor does so only
    /// if the cluster was not seen taking writes since.</summary>
    public string? SuccessorOf(string cluster)
    {
        if (inventory.Promotions.TryGetValue(cluster, out var promotion))
        {
            return promotion.Standby;
        }

        if (Follows(cluster))
        {
            return null;
        }

        var seenMs = SeenMs(cluster);
        var heirs = inventory.Archives.Keys.Where(other => SightingsOf(other).Any(sighting =>
            sighting.Lineage is { Follows: false } lineage && lineage.Parent == cluster && lineage.SinceMs >= seenMs));
        return heirs.Min(StringComparer.Ordinal) ?? (SightingsOf(cluster).Any() ? null : LaterThan(seenMs));
    }

    /// <summary>It was promoted after it was seen last.</summary>
    private bool HasTakenOverUnseen(string cluster) =>
        inventory.Promotions.Values.Any(promotion => promotion.Standby == cluster && promotion.AtMs > SeenMs(cluster));

    /// <summary>Its newest segment or manifest cannot be read, and may say that it is active.</summary>
    private bool IsUncertain(string cluster)
    {
        var (history, newest) = (inventory.ArchiveOf(cluster), inventory.BackupsOf(cluster).LastOrDefault());
        var lacksBackup =
            inventory.Unusable.Any(backup => backup.Receipt?.ClusterId == cluster && backup.MayFollow(newest));
        return (history.LacksHead || lacksBackup) && !inventory.Promotions.ContainsKey(cluster);
    }

    private string? NameOf(string cluster) => inventory.BackupsOf(cluster).LastOrDefault()?.ClusterName;

    private IEnumerable<(Lineage Lineage, long AtMs)> SightingsOf(string cluster) => inventory.BackupsOf(cluster)
        .Where(backup => backup.Lineage is not null).Select(backup => (backup.Lineage!, backup.BeginMs))
        .Concat(inventory.ArchiveOf(cluster).Terms.Select(term => (term.Lineage, term.ToMs)));

    /// <summary>A cluster of which only unusable backups are left may have written at any time.</summary>
    private long SeenMs(string cluster) => SightingsOf(cluster).Max(sighting => (long?)sighting.AtMs) ?? Math.Max(
        inventory.BackupsOf(cluster).Max(backup => (long?)backup.EndMs) ?? long.MaxValue,
        inventory.ArchiveOf(cluster).Head?.WrittenMs ?? 0);

    /// <summary>Releases up to 0.5 recorded no lineage, so any cluster that has data after theirs replaces it.</summary>
    private string? LaterThan(long ms) => inventory.Backups
        .LastOrDefault(backup => backup.BeginMs > ms && !backup.IsEmpty && !Follows(backup.ClusterId))?.ClusterId;
}
