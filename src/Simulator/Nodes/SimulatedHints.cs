using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Nodes;

/// <summary>Hinted handoff for assertions. Drives the production <see cref="HintDelivery"/>.</summary>
/// <remarks>Checks that acknowledged hints survive a crash, leave in order, and stay until delivered.</remarks>
internal sealed class SimulatedHints(SimulatedNode node, Simulation world, Prng random)
{
    private const string Directory = "wal/hints";

    /// <summary>Small enough to overflow in a long outage. Clock jumps of hours expire no hint.</summary>
    private static readonly HintLimits Limits = new()
    {
        BytesPerTarget = 3000,
        BatchBytes = 400,
        SegmentBytes = 1000,
        LongestPause = TimeSpan.FromSeconds(5),
        MaxAge = TimeSpan.FromDays(30),
    };

    private readonly List<(NodeId Target, byte[] Hint)> _said = []; // kept, by what others were told, and not delivered
    private SimulatedHintKeeper? _keeper;

    public bool IsEmpty => _keeper!.IsEmpty;

    public void Start(MemoryDisk machine, IDisk disk)
    {
        _keeper = new(node, Open(disk), new ClaimHintRoutes(() => node.Claims.Map), () => node.Clock.WallMs, Deliver);
        CheckKept(machine);
    }

    public bool Keeps(Record record) => _said.Exists(each => record.Equals(RecordCodec.TryRead(each.Hint)));

    /// <summary>Stores hints for a member. Hints that arrive while the disk is busy share the next sync.</summary>
    public void Keep(NodeId target, IReadOnlyList<byte[]> hints, Action<bool> kept)
    {
        if (node.Control.Topology.IsLeaving(node.Identity.Node))
        {
            kept(false);
            return;
        }

        _keeper!.Add(target, [.. hints], isStored =>
        {
            if (isStored)
            {
                world.Counts.Add(SimulationCounts.Progress.HintsKept, hints.Count);
                _said.AddRange(hints.Select(hint => (target, hint)));
            }

            kept(isStored);
        });
    }

    private void Deliver(HintSend send)
    {
        var (map, request) = (node.Claims.Map, new SyncRequest.StoreRecords(default, send.Parcel.Hints));
        if (send.Parcel.To == map.Self)
        {
            node.Claims.Answer(request, keptFor: default, answer => End(send, answer is SyncAnswer.Stored, node));
        }
        else if (map.Find(send.Parcel.To) is { IsAlive: true } taker && world.NodeAt(taker.Rpc.Host) is { } peer)
        {
            node.Claims.Ask(peer, request, answer =>
                End(send, world.Sabotage.Delivered(node, answer is SyncAnswer.Stored), peer));
        }
        else
        {
            End(send, isStored: false, to: null);
        }
    }

    private void End(HintSend send, bool isStored, SimulatedNode? to) =>
        _keeper!.Answered(send, isStored, () => GiveUp(send.Batch, to));

    private void GiveUp(HintBatch batch, SimulatedNode? to)
    {
        foreach (var hint in batch.Hints)
        {
            // // Some hints are delivered again after a restart.
            var at = _said.FindIndex(each => each.Target == batch.Target && hint.Span.SequenceEqual(each.Hint));
            if (at < 0)
            {
                continue;
            }

            if (_said.FindIndex(each => each.Target == batch.Target) != at)
            {
                throw new OracleViolation($"n{node.Index} gives {Narrator.Short(batch.Target)} what it kept for it in another order");
            }

            var record = RecordCodec.TryRead(hint)!;
            if (to?.Claims.HasSaid(record) != true)
            {
                throw new OracleViolation($"n{node.Index} gives up {record.Key.Kind} of {record.Id}, which it kept for n{to?.Index}, and that one has not said to have it");
            }

            _said.RemoveAt(at);
            world.Counts.Add(SimulationCounts.Progress.HintsDelivered);
        }
    }

    /// <summary>Checks that all acknowledged hints are on disk. Uses a clone, since reading consumes them.</summary>
    private void CheckKept(MemoryDisk machine)
    {
        if (_said.Count == 0)
        {
            return;
        }

        using var copy = Open(machine.Clone());
        var found = new List<(NodeId Target, byte[] Hint)>();
        while (copy.Next(node.Clock.WallMs) is { } batch)
        {
            found.AddRange(batch.Hints.Select(hint => (batch.Target, hint.ToArray())));
            copy.Delivered(batch);
        }

        if (_said.Find(each => !found.Exists(other => other.Target == each.Target && other.Hint.AsSpan().SequenceEqual(each.Hint))) is { Hint: { } lost })
        {
            throw new OracleViolation($"n{node.Index} said that it keeps {RecordCodec.TryRead(lost)!.Key.Kind} for another member, and has lost it in a crash");
        }
    }

    private HintStore Open(IDisk disk) => HintStore.Open(disk, Directory, Limits, () => true, random.Fork()) switch
    {
        HintOpenResult.Opened opened => opened.Store,
        var refused => throw node.Claims.Refused(((HintOpenResult.Refused)refused).Refusal),
    };
}
