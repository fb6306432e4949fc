using System.Text;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Clients;

/// <summary>Clients that send conflicting claims and votes to any node, which routes them by its own map.</summary>
internal sealed class ClaimTraffic
{
    private const int Letters = 26;
    private const int Agents = 3;

    private readonly Simulation _world;
    private readonly Prng _random;
    private readonly List<(AssertionId Id, string Subject)> _claims = [];

    public ClaimTraffic(Simulation world, Prng random) => (_world, _random, Oracle) = (world, random, new ClaimOracle(world));

    public ClaimOracle Oracle { get; }

    public OrderOracle Order => field ??= new(_world);

    public void Start() => Next();

    /// <summary>Records an acknowledgement. The holders have the record on disk; more may be added later.</summary>
    public void Acknowledged(Record record, byte[] subject, IReadOnlyList<SimulatedNode> holders)
    {
        _world.Counts.Add(SimulationCounts.Progress.ClaimsAcknowledged);
        _world.Counts.Add(SimulationCounts.Progress.ClaimsReplicated, holders.Count > 1 ? 1 : 0);
        _world.Note("claim", holders[0].Index, -1, (ulong)holders.Count, $"{record.Key.Kind} of {record.Id} on {Encoding.UTF8.GetString(subject)} acknowledged");
        Oracle.Acknowledged(record, subject, holders);

        // A skew matters only to a claim that follows a rival closely.
        var followsUp = Order.Judges && _world.Plan.WallOffset > TimeSpan.Zero && !_world.IsHealing && _random.Chance(0.5);
        if (followsUp && _world.Nodes[_random.Below(_world.Nodes.Count)] is { Up: true } node)
        {
            node.Claims.After(TimeSpan.FromMilliseconds(1), () => Post(node, Encoding.UTF8.GetString(subject)));
        }
    }

    private void Next() => _world.Queue.At(_world.Now + _random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(400)), () =>
    {
        if (!_world.IsHealing)
        {
            if (_world.Nodes[_random.Below(_world.Nodes.Count)] is { Up: true, IsPaused: false } node)
            {
                Post(node);
            }

            Next();
        }
    });

    private void Post(SimulatedNode node, string? wanted = null)
    {
        var (record, text) = Draw(new HybridTime(node.Clock.WallMs, 0, node.Identity.Node), wanted);
        var level = _random.Below(10) switch { 0 => AckLevel.Local, 1 => AckLevel.All, < 5 => AckLevel.One, _ => AckLevel.Quorum };
        var (subject, topology) = (Encoding.UTF8.GetBytes(text), node.Control.Topology);
        if (topology.Ranges.ShardCount == 0 || topology.Ranges.Find(subject) is not { Owners.Count: > 0 } range)
        {
            return;
        }

        // A batch may span ranges.
        List<SentRecord> request = [new(record, subject)];
        while (_random.Chance(0.15))
        {
            var (more, about) = Draw(new HybridTime(node.Clock.WallMs, 0, node.Identity.Node));
            request.Add(new(more, Encoding.UTF8.GetBytes(about)));
        }

        request.ForEach(sent => Order.Sent(sent.Record));
        if (range.IsOwnedBy(node.Identity.Node))
        {
            node.Claims.After(TimeSpan.Zero, () => node.Claims.Write(level, request));
        }
        else if (topology.Find(range.Preferred(_random.Below(range.Owners.Count)).Node) is { } member && _world.NodeAt(member.Endpoints.Host) is { } owner)
        {
            _world.Network.Send(_world.Now, node.Index, owner.Index, () => owner.Claims.After(TimeSpan.Zero, () => owner.Claims.Write(level, request)));
        }
    }

    private (Record Record, string Subject) Draw(HybridTime at, string? wanted = null)
    {
        if (wanted is null && _claims.Count > 0 && _random.Chance(0.3))
        {
            var (known, about) = _claims[_random.Below(_claims.Count)];
            var agent = new byte[AgentKey.Size];
            agent[0] = (byte)(1 + _random.Below(Agents));
            return (new Record.Vote(known, AgentKey.Read(agent), (_random.Below(3) - 1) * 1_000_000, at), about);
        }

        var subject = wanted ?? $"{(char)('a' + _random.Below(Letters))}{(char)('a' + (13 * _random.Below(2)))}";
        var body = AssertionCodec.Encode(new Assertion
        {
            Subject = ConceptPath.Of(subject),
            Predicate = ClaimOracle.Predicate,
            Object = ClaimObject.Text($"{_random.Below(4)}"),
            ConfidencePpm = 100_000 * (uint)(1 + _random.Below(9)),
        });
        var id = AssertionCodec.IdOf(body);
        _claims.Add((id, subject));
        return (new Record.Claim(id, at, body), subject);
    }
}
