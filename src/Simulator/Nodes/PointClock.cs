using System.Buffers.Binary;
using Trefoil.Primitives;
using Trefoil.Storage;

namespace Trefoil.Simulator.Nodes;

/// <summary>The time that a node stamps points with: a hybrid clock over a wall clock that is wrong, whose bound is on the disk.</summary>
internal sealed class PointClock(SimulatedNode node, Simulation world, IDisk disk)
{
    private const string Path = "hlc-ts";

    private HybridClock _clock = new(NodeId.None, 0);

    /// <summary>Milliseconds since 1970. Once faults are over, people have set all clocks to the latest time that one has shown.</summary>
    public long WallMs => TrueMs + (world.IsHealing ? world.Points.AheadMs : Math.Clamp(node.Clock.WallMs - TrueMs, -MaxWrongMs, MaxWrongMs));

    /// <summary>By how much the last reading is ahead of the world.</summary>
    public long AheadMs => _clock.Last.PhysicalMs - TrueMs;

    /// <summary>
    /// Hints live for three hours by the wall clock. Nodes that are ten minutes apart refuse each other's points, so
    /// no shard could move before the clocks are set.
    /// </summary>
    private long MaxWrongMs => (world.Points.FollowsTopology ? 4 : 30) * 60_000;

    private long TrueMs => Simulation.WallClockStart + (long)world.Now.TotalMilliseconds;

    /// <summary>A process starts: no reading of those before it comes again.</summary>
    public void Start()
    {
        var bound = AtomicFile.Read(disk, Path) switch
        {
            AtomicFileResult.Corrupt corrupt => throw node.Refused(corrupt.Refusal),
            AtomicFileResult.Found { Content: var content } => BinaryPrimitives.ReadInt64LittleEndian(content.Span),
            _ => 0,
        };

        _clock = new HybridClock(world.Points.Map.IdOf(node), bound);
    }

    /// <summary>Later than all readings before.</summary>
    public HybridTime Read()
    {
        HybridTime reading;
        while (!_clock.TryRead(WallMs, out reading))
        {
            var writer = new ByteWriter(sizeof(ulong));
            writer.UInt64((ulong)_clock.BoundToPersist);
            AtomicFile.Write(disk, Path, writer.Written);
            _clock.Persisted(_clock.BoundToPersist);
        }

        return reading;
    }

    /// <summary>Takes in when another node accepted something.</summary>
    public void Observe(ulong version) => _clock.TryObserve(WallMs, HybridTime.Unpack(version, NodeId.None));
}
