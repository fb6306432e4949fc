using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Simulator.Nodes;

/// <summary>A record that a client sends, with the subject that decides its range.</summary>
internal sealed record SentRecord(Record Record, byte[] Subject);

/// <summary>One request's <see cref="ClaimWrite"/>, with the world in place of tasks and gRPC.</summary>
internal sealed class SimulatedClaimWrite
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan HintDelay = Deadline / 5;

    private readonly SimulatedNode _node;
    private readonly Simulation _world;
    private readonly List<Part> _parts;
    private readonly ClaimWrite _write;
    private readonly AckLevel _level;
    private readonly WriteTag _tag;
    private bool _isAnswered;

    private SimulatedClaimWrite(SimulatedNode node, List<Part> parts, ClaimWrite write, AckLevel level)
    {
        _node = node;
        _world = node.World;
        _parts = parts;
        _write = write;
        _level = level;
        _tag = node.Claims.Barriers.Round.NewTag(write.SentBy, write.Recipients);
    }

    /// <summary>The records of the first attempt; empty once some have got later times.</summary>
    private List<Record> Records { get; init; } = [];

    private TimeSpan Began { get; init; }

    /// <summary>Writes the records whose ranges this node owns, if the level can be reached for all of them.</summary>
    public static void Begin(SimulatedNode node, AckLevel level, IEnumerable<SentRecord> request)
    {
        var map = node.Claims.Map;
        using var reader = node.Claims.Store.Read();
        var parts = (
            from sent in request
            group sent by map.RangeOf(sent.Subject) into inRange
            where inRange.Key?.IsOwnedBy(map.Self) == true
            let withBases = inRange.SelectMany(each => reader.BasisOf(each.Record).Prepend(each.Record))
            let write = new RangeWrite(inRange.Key, (_, made) => made.AddRange(withBases))
            select new Part(write, [.. inRange])).ToList();
        if (parts.Count == 0 || !parts.TrueForAll(part => ReplicatedWriter.CanReach(map, level, part.Write)))
        {
            return;
        }

        List<Record> records = [];
        parts.ForEach(part => part.Write.Make(static () => default, records));
        var claimWrite = new ClaimWrite(map, level, parts.ConvertAll(part => part.Write), records);
        new SimulatedClaimWrite(node, parts, claimWrite, level) { Records = records, Began = node.World.Now }
            .Start(records);
    }

    private void Start(List<Record> records)
    {
        _node.Claims.Hold(records, _ =>
        {
            _parts.FindAll(part => !part.Holders.Contains(_node)).ForEach(part => part.Holders.Add(_node));
            Perform(_write.Stored(_node.Claims.Barriers.Stored(_tag) ?? 0));
            _node.Claims.After(HintDelay, () => Perform(_write.Stalled()));
            _node.Claims.After(Deadline, () =>
            {
                _write.Expire();
                Perform([]);
            });
        });
        Perform(_write.Begin());
    }

    private void Perform(List<ClaimCopy> copies)
    {
        copies.ForEach(Send);
        if (_isAnswered || !_write.IsDecided)
        {
            return;
        }

        _isAnswered = true;
        _node.Claims.Barriers.Check(_write.Fence, Deadline / 4, Answer);
    }

    private void Answer(FenceVerdict verdict)
    {
        if (verdict == FenceVerdict.OwnersChanged)
        {
            var resent = _write.Resend(_node.Claims.Map);
            new SimulatedClaimWrite(_node, _parts, resent, _level) { Records = Records, Began = Began }.Start([]);
            return;
        }

        if (verdict == FenceVerdict.AwaitsMap)
        {
            _write.GiveUpFence();
        }

        if (_level >= AckLevel.Quorum && _world.Sabotage.RestampsClaims && Repeat())
        {
            return;
        }

        foreach (var part in _parts.Where(part => part.Write.IsEnough))
        {
            part.Records.ForEach(sent => _world.Claims.Acknowledged(sent.Record, sent.Subject, part.Holders));
            if (_level >= AckLevel.Quorum && !part.Write.LacksQuorum)
            {
                part.Records.ForEach(sent => Promise(sent, part.Write.Range!.Shard));
                part.Records.ForEach(sent => _world.Claims.Order.Acknowledged(_node, sent, Began));
            }
        }
    }

    /// <summary>Writes the overtaken records again. Its clients hear only of those.</summary>
    private bool Repeat()
    {
        ReportRivals(_node, Records, _write.Overtakings.Add);
        var sent = _parts.SelectMany(part => part.Records).ToList();
        var repeats = _write.Overtakings.Repeat(
            _parts.ConvertAll(part => part.Write), Records,
            isNew: record => sent.Exists(each => ReferenceEquals(each.Record, record)));
        List<Record> records = [];
        repeats.ForEach(write => write.Make(static () => default, records));
        var parts = repeats.ConvertAll(write => new Part(
            write, records.GetRange(write.First, write.Count).ConvertAll(WithSubject)));
        if (parts.Count > 0)
        {
            _world.Counts.Add(SimulationCounts.Progress.ClaimsRestamped);
            var again = new ClaimWrite(_write.Map, _level, repeats, records);
            new SimulatedClaimWrite(_node, parts, again, _level) { Began = Began }.Start(records);
        }

        return parts.Count > 0;

        SentRecord WithSubject(Record record) => sent.Find(each => each.Record.Key == record.Key)! with { Record = record };
    }

    private static void ReportRivals(SimulatedNode owner, IReadOnlyList<Record> records, Action<Record, ulong> overtaken)
    {
        owner.Claims.Store.Rivals.UnknownThrough = owner.Life > 1 ? ulong.MaxValue : 0;
        foreach (var (index, rival) in owner.Claims.Store.Rivals.Of(records, owner.Clock.WallMs))
        {
            overtaken(records[index], rival);
        }
    }

    private void Promise(SentRecord sent, int shard) => _world.Reads.Acknowledged(RangeKind.Assertions, _write.SentBy, new(
        $"{sent.Record.Key.Kind} of {sent.Record.Id}", range => range.Shard == shard && range.Contains(sent.Subject),
        node => node.Claims.Has(sent.Record)));

    private void Send(ClaimCopy copy)
    {
        if (_world.NodeAt(copy.To.Rpc.Host) is not { } peer)
        {
            _node.Claims.After(TimeSpan.Zero, () => Perform(_write.Answered(copy, version: null)));
            return;
        }

        ulong? version = null;
        var range = copy.Writes[0].Range!;
        var encoded = copy.Records.Select(record => new ReadOnlyMemory<byte>(RecordCodec.Encode(record))).ToList();
        _node.Claims.Ask(peer, new SyncRequest.StoreRecords(new SetName(range.Id, range.Generation), encoded), answer =>
        {
            var isStored = answer is SyncAnswer.Stored { Errors.Count: 0 };
            foreach (var part in _parts.Where(part => isStored && copy.Writes.Contains(part.Write)))
            {
                part.Holders.Add(peer);
            }

            Perform(_write.Answered(copy, isStored ? version : null));
        }, copy.HintFor, () =>
        {
            version = peer.Claims.Barriers.Stored(copy.IsTagged ? _tag : null);
            ReportRivals(peer, copy.HintFor.IsNone ? copy.Records : [], copy.Overtaken);
        });
    }

    /// <summary>The records of one range.</summary>
    private sealed record Part(RangeWrite Write, List<SentRecord> Records)
    {
        /// <summary>The nodes that have them on disk, also those that answer after the client was answered.</summary>
        public List<SimulatedNode> Holders { get; } = [];
    }
}
