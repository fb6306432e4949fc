using System.Buffers;
using System.Text;
using System.Text.Json;
using Trefoil.Assertions.Learning;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Reliability;
using Trefoil.Assertions.Store;
using Trefoil.Sharding.Ranges;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator;

/// <summary>Checks after healing that each range's owners have the same records, give the same results through every
/// lens, and have every acknowledged record.</summary>
/// <remarks>Records held only by nodes that are permanently gone or now in another cluster are exempt. Under a
/// lifecycle, only records that had a single copy before a disk was wiped are exempt.</remarks>
internal sealed class ClaimOracle(Simulation world)
{
    /// <summary>All claims use this predicate, so that they conflict.</summary>
    public const string Predicate = "is";

    private const int MaxClaims = 1000; // of one subject: far more than values and confidences that are drawn
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly List<(Record Record, byte[] Subject, IReadOnlyList<SimulatedNode> Holders)> _acknowledged = [];
    private readonly HashSet<Record> _dropped = [];

    /// <summary>Call when a disk is wiped: claims with only one copy so far need not survive.</summary>
    public void Wiped() => _acknowledged.RemoveAll(each => each.Holders.Count == 1);

    /// <summary>An acknowledged record that fewer than two machines have; null if there is none.</summary>
    public string? SingleCopy() => _acknowledged.Select(each => each.Record)
        .Where(record => world.Nodes.Count(node => node.Claims.Has(record) || node.Claims.Hints.Keeps(record)) < 2)
        .Select(record => $"{record.Key.Kind} of {record.Id}").FirstOrDefault();

    public void Acknowledged(Record record, byte[] subject, IReadOnlyList<SimulatedNode> holders) => _acknowledged.Add((record, subject, holders));

    /// <summary>Checks that the owners have had every acknowledged record that a node is about to drop.</summary>
    public void Dropping(SimulatedNode node, List<AssertionId> ids)
    {
        foreach (var (record, subject, _) in _acknowledged.Where(each => ids.Contains(each.Record.Id) && Has(node, each.Record)))
        {
            _dropped.Add(record);
            var owners = Serving(world.Nodes, node.Claims.Map.Ranges.Find(subject)!);
            if (owners.FirstOrDefault(owner => !owner.Claims.HasEverHad(record)) is { } lacking)
            {
                throw new OracleViolation(
                    $"n{node.Index} drops {record.Key.Kind} of {record.Id}, which n{lacking.Index} lacks");
            }
        }
    }

    /// <summary>Returns a check that a new owner has the acknowledged records that its source has now, and still then.</summary>
    public Action BeginCopy(SimulatedNode source, SimulatedNode receiver, RangeDescriptor range, MetaRange map)
    {
        var life = source.Life;
        var owed = _acknowledged.FindAll(each => source.Up && map.Find(each.Subject) == range && Has(source, each.Record));
        return () =>
        {
            var lacking = owed.Select(each => each.Record).FirstOrDefault(record => !Has(receiver, record));
            if (lacking is not null && source.Life == life)
            {
                throw new OracleViolation(
                    $"n{receiver.Index} asks to serve {range} without {lacking.Key.Kind} of {lacking.Id}");
            }
        };
    }

    /// <summary>Runs anti-entropy repair in a healed cluster until all owners agree.</summary>
    /// <exception cref="OracleViolation">They do not converge in time.</exception>
    public void AwaitAgreement(Func<IReadOnlyList<SimulatedNode>> members)
    {
        for (var end = world.Now + Settled; Problem(members()) is { } problem;)
        {
            if (world.Now >= end)
            {
                throw new OracleViolation($"assertions differ {Settled.TotalSeconds:F0} s after healing: {problem}");
            }

            foreach (var node in members())
            {
                node.Claims.Comparisons.Hurry();
            }

            world.RunUntil(world.Now + Pause);
            world.Workload.CheckAnswers();
        }
    }

    private string? Problem(IReadOnlyList<SimulatedNode> members)
    {
        var map = members.Count == 0 ? MetaRange.None : members[0].Control.Topology.Ranges;
        foreach (var range in map.Ranges)
        {
            var roots = Serving(members, range).Select(node => node.Claims.Store.Ranges.SizeOf(range.Id)?.Root).Distinct().ToList();
            if (roots.Count > 1 || roots.Contains(null))
            {
                return $"the owners of {range} have different roots";
            }
        }

        return map.ShardCount == 0 ? null : Lost(members, map) ?? Different(members, map);
    }

    private string? Lost(IReadOnlyList<SimulatedNode> members, MetaRange map)
    {
        var judged = 0;
        foreach (var (record, subject, holders) in _acknowledged.Where(each => world.Lifecycle is not null
            || (_dropped.Contains(each.Record) && members.Any(member => Has(member, each.Record)))
            || each.Holders.Any(holder => members.Contains(holder) && (Has(holder, each.Record) || holder.Claims.Hints.Keeps(each.Record)))))
        {
            foreach (var owner in Serving(members, map.Find(subject)!))
            {
                judged++;
                if (!Has(owner, record))
                {
                    return $"n{owner.Index} lacks {record.Key.Kind} of {record.Id} on {Encoding.UTF8.GetString(subject)}, acknowledged by {string.Join(' ', holders.Select(holder => $"n{holder.Index}"))}";
                }
            }
        }

        world.Counts.Add(SimulationCounts.Progress.ClaimsJudged, judged);
        return null;
    }

    private string? Different(IReadOnlyList<SimulatedNode> members, MetaRange map)
    {
        foreach (var subject in _acknowledged.Select(each => Encoding.UTF8.GetString(each.Subject)).Distinct())
        {
            var range = map.Find(Encoding.UTF8.GetBytes(subject))!;
            if (Serving(members, range).Select(node => Answers(node.Claims.Store, subject)).Distinct().Count() > 1)
            {
                return $"the owners of {range} answer differently on {subject}";
            }
        }

        return null;
    }

    private static IEnumerable<SimulatedNode> Serving(IReadOnlyList<SimulatedNode> members, RangeDescriptor range) =>
        members.Where(node => range.IsServedBy(node.Identity.Node));

    private static bool Has(SimulatedNode node, Record record)
    {
        using var reader = node.Claims.Store.Read();
        return reader.Contains(record.Id) && SimulatedClaims.Has(reader, record);
    }

    /// <summary>All records on a subject and every lens's result, for a byte-wise comparison.</summary>
    private static string Answers(AssertionStore store, string subject)
    {
        using var reader = store.Read();
        var claims = reader.Candidates(ConceptPath.Of(subject), Predicate, MaxClaims).Claims;
        var bytes = new ArrayBufferWriter<byte>();
        foreach (var record in claims.SelectMany(claim => reader.RecordsOf(claim.Id)).OrderBy(record => record.Key))
        {
            bytes.Write(RecordCodec.Encode(record));
        }

        var model = new LearnedModel("", 1, 0, ReliabilityFit.Of(claims));
        foreach (var lens in Enum.GetValues<LensKind>())
        {
            using var json = new Utf8JsonWriter(bytes);
            LensAnswerJson.Write(json, Lens.Resolve(claims, new LensOptions { Lens = lens, Explain = true, Model = model }));
        }

        return Convert.ToHexString(bytes.WrittenSpan);
    }
}
