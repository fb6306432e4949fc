using Trefoil.Admin.Checks;
using Trefoil.Admin.Snapshots;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Overview;

/// <summary>Decides whether the data is safe, and if not, why. Pure.</summary>
internal static class Verdict
{
    private const int MostNamed = 3;

    /// <summary><paramref name="findings"/> come from <see cref="Check"/>. <paramref name="asynchronous"/> has the
    /// nouns of the models that acknowledge a write before a replica has it.</summary>
    public static Safety Of(
        ClusterView view, IReadOnlyList<ModelCopies> models, IReadOnlyList<Finding> findings, IReadOnlyList<string> asynchronous)
    {
        models = [.. models.Where(model => model.Enabled && model.Ranges > 0)];
        List<string> faults = [.. Faults(view), .. Texts(FindingKind.LinkDown).Take(MostNamed)];
        List<string> outages = [.. Outages(view, models), .. Texts(FindingKind.ShardsOffline)];
        outages.AddRange([.. Texts(FindingKind.StandbyCopying), .. Texts(FindingKind.RestoreUnfinished)]);
        List<string> risks = outages.Count > 0 ? [] : [.. Risks(view, models, asynchronous), .. Texts(FindingKind.ShardsReadOnly)];
        if (faults.Count + outages.Count == 0 && findings.FirstOrDefault(found => found.Severity == Severity.Error) is { } error)
        {
            risks.Add(error.Text);
        }

        var warning = findings.FirstOrDefault(found => RoleChecks.Includes(found.Kind))
            ?? findings.FirstOrDefault(found => ReportedChecks.Includes(found.Kind));
        if (faults.Count + outages.Count == 0 && warning is not null)
        {
            risks.Add(warning.Text);
        }

        var level = outages.Count > 0 ? Safety.Unavailable
            : faults.Count + risks.Count > 0 || models.Any(model => model.UnderReplicated > 0) ? Safety.Degraded
            : Safety.Safe;
        string[] sentences = [.. faults, .. outages.Count > 0 ? outages : [Copies(view, models)], .. risks];
        return new(level, string.Join(' ', sentences),
        [
            .. findings.Select(found => new SafetyFinding(
                found.Severity.ToString().ToLowerInvariant(), found.Code, found.Text, found.Remedy.Length > 0 ? found.Remedy : null)),
        ]);

        IEnumerable<string> Texts(FindingKind kind) => findings.Where(found => found.Kind == kind).Select(found => found.Text);
    }

    public static bool HasMajority(ClusterView view) => view.Best.Voters.Count is var all && (all == 0 || VotersUp(view) > all / 2);

    /// <summary>Formats names as <c>a, b and c</c>.</summary>
    private static string List(List<string> names) => names.Count switch
    {
        1 => names[0],
        > MostNamed => $"{string.Join(", ", names.Take(MostNamed))} and {names.Count - MostNamed} more",
        _ => $"{string.Join(", ", names.SkipLast(1))} and {names[^1]}",
    };

    private static int VotersUp(ClusterView view) =>
        view.Best.Voters.Count(id => view.Find(id) is { Report: not null, Line.IsDead: false });

    private static IEnumerable<string> Faults(ClusterView view)
    {
        // Without a majority, this node cannot tell whether the others failed or it was cut off from them.
        var hasMajority = HasMajority(view);
        string?[] sentences =
        [
            About(member => hasMajority && member.Line.IsDead, "is down", "are down"),
            About(member => member.Line.IsDead ? !hasMajority : member.Report is null, "does not answer", "do not answer"),
            About(member => member.Damage is not null, "has a damaged store", "have damaged stores"),
            About(member => member.Copies.Count > 0, "lacks a copy of some data", "lack a copy of some data"),
            About(member => member.Stall is not null, "has a disk that hangs", "have disks that hang"),
            About(member => member.DiskFull is not null, "has a full disk", "have full disks"),
        ];
        return sentences.OfType<string>();

        string? About(Func<MemberView, bool> fits, string one, string many) =>
            view.Machines.Where(fits).Select(member => member.Address.ToString()).Order(StringComparer.Ordinal).ToList() switch
            {
                [] => null,
                [var only] => $"Node {only} {one}.",
                var names => $"Nodes {List(names)} {many}.",
            };
    }

    private static IEnumerable<string> Outages(ClusterView view, IReadOnlyList<ModelCopies> models)
    {
        if (view.Topology?.IsRemoved() == true)
        {
            yield return "This node was removed from its cluster and serves no data. Ask another node.";
            yield break;
        }

        if (view.Topology is { Nodes.Count: 0 } || view.Topology?.IsUnopened() == true)
        {
            yield return "The cluster is forming and serves no data yet.";
            yield break;
        }

        if (!HasMajority(view))
        {
            yield return $"This node reaches only {VotersUp(view)} of {view.Best.Voters.Count} Raft voters: "
                + "the others are down, or it is cut off from them.";
        }

        if (HashSlot.Count - view.AssignedSlots is > 0 and var free)
        {
            yield return $"{Say.Some(free, "slot has", "slots have")} no owner, so their keys cannot be stored.";
        }

        foreach (var model in models.Where(model => model.Unavailable > 0))
        {
            var isFailingOver = model.Model == "keys" && model.FewestCopies > 0 && HasMajority(view);
            var until = isFailingOver ? " until a failover completes" : "";
            yield return Capital($"{Part(model, model.Unavailable)} are unavailable{until}.");
        }

        if (models.Where(model => model.Unavailable == 0 && model.Unwritable > 0).ToList() is [_, ..] unwritable)
        {
            var parts = List([.. unwritable.Select(model => Part(model, model.Unwritable))]);
            yield return Capital($"{parts} have too few copies to take writes.");
        }
    }

    private static IEnumerable<string> Risks(ClusterView view, IReadOnlyList<ModelCopies> models, IReadOnlyList<string> asynchronous)
    {
        if (models.Any(model => model.UnderReplicated > 0) && view.Members.All(member => member.Health == "ok"))
        {
            yield return "The missing copies are being made.";
        }

        if (Nouns(models.Where(model => model.FewestCopies == 1)) is [_, ..] alone)
        {
            yield return view.Machines.Count == 1 ? "Losing this node's disk would lose it."
                : $"Losing one node's disk could lose {List(alone)}.";
        }

        if (Nouns(models.Where(model => model.FewestCopies > 1 && asynchronous.Contains(model.Noun))) is [_, ..] lagging)
        {
            yield return $"Replication of {List(lagging)} is asynchronous, so losing a node can lose the newest writes.";
        }
    }

    private static string Copies(ClusterView view, IReadOnlyList<ModelCopies> models)
    {
        if (models.Where(model => model.UnderReplicated > 0).MinBy(model => model.FewestCopies) is { } worst)
        {
            return models.All(model => model.UnderReplicated == model.Ranges && model.FewestCopies == worst.FewestCopies)
                ? $"All data is available, with {worst.FewestCopies} of {worst.CopiesWanted} copies."
                : $"All data is available, but some {worst.Noun} have only {worst.FewestCopies} of {worst.CopiesWanted} copies.";
        }

        if (view.Machines.Any(member => member.Copies.Count > 0))
        {
            return "All data is available.";
        }

        var fewest = models.Min(model => model.FewestCopies);
        var least = models.Any(model => model.FewestCopies > fewest) ? "at least " : "";
        var damaged = view.Members.Any(member => member.Damage is not null) ? ", counting damaged ones" : "";
        return fewest > 1 ? $"All data has {least}{fewest} copies{damaged}."
            : $"All data is available, but {(least.Length > 0 ? "some" : "it")} has only one copy.";
    }

    private static string Capital(string text) => char.ToUpperInvariant(text[0]) + text[1..];

    private static List<string> Nouns(IEnumerable<ModelCopies> models) => [.. models.Select(model => model.Noun)];

    private static string Part(ModelCopies model, int ranges) => ranges == model.Ranges
        ? model.Noun
        : $"the {model.Noun} of {ranges} of {model.Ranges} {(model.Model == "keys" ? "shards" : "ranges")}";
}
