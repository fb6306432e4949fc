using Trefoil.Assertions.Records;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator;

/// <summary>Checks that a claim which is written at quorum after another was acknowledged has the later time.</summary>
/// <remarks>It judges claims that were sent once, in one cluster with tolerated clocks that has lost no disk.</remarks>
internal sealed class OrderOracle(Simulation world)
{
    private static readonly TimeSpan MostOffset = TimeSpan.FromMilliseconds(400);

    private readonly List<(Record.Claim Claim, byte[] Subject, TimeSpan At)> _acknowledged = [];
    private readonly Dictionary<RecordKey, int> _sent = [];

    public bool Judges => world.Plan is { ClockJumps: null, ClockDriftPpm: 0 } && world.Plan.WallOffset <= MostOffset
        && world.Lifecycle is { HasSickness: false } && !world.Nodes.Any(node => node.Gone);

    public void Sent(Record record) => _sent[record.Key] = _sent.GetValueOrDefault(record.Key) + 1;

    /// <exception cref="OracleViolation">A claim that was acknowledged before this one began beats it.</exception>
    public void Acknowledged(SimulatedNode node, SentRecord sent, TimeSpan began)
    {
        if (!Judges || sent.Record is not Record.Claim claim || _sent[claim.Key] > 1)
        {
            return;
        }

        foreach (var (earlier, subject, at) in _acknowledged.Where(each => each.At < began))
        {
            if (earlier.Ingested > claim.Ingested && subject.AsSpan().SequenceEqual(sent.Subject) && _sent[earlier.Key] == 1)
            {
                throw new OracleViolation($"n{node.Index} acknowledges {claim.Id}, which loses to {earlier.Id} of {at}");
            }
        }

        _acknowledged.Add((claim, sent.Subject, world.Now));
    }
}
