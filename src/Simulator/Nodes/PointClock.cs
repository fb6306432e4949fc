using System.Buffers.Binary;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Nodes;

/// <summary>Stamps a node's points: a hybrid clock over a skewed wall clock, with a persisted bound.</summary>
internal sealed class PointClock(SimulatedNode node, Simulation world, IDisk disk)
{
    private const string Path = "hlc-ts";

    private HybridClock _clock = new(NodeId.None, 0);

    /// <summary>Milliseconds since 1970. After the faults, all clocks are set to the latest one's time.</summary>
    public long WallMs => TrueMs + (world.IsHealing ? world.Points.AheadMs : Math.Clamp(node.Clock.WallMs - TrueMs, -MaxWrongMs, MaxWrongMs));

    /// <summary>How far the last reading is ahead of world time.</summary>
    public long AheadMs => _clock.Last.PhysicalMs - TrueMs;

    /// <summary>Hints expire after three hours of wall clock time. Nodes that are ten minutes apart refuse each other's
    /// points, so no shard could move until the clocks are corrected.</summary>
    private long MaxWrongMs => (world.Points.FollowsTopology ? 4 : 30) * 60_000;

    private long TrueMs => Simulation.WallClockStart + (long)world.Now.TotalMilliseconds;

    /// <summary>Restores the bound, so that a new process never repeats an earlier reading.</summary>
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

    /// <summary>Returns a reading later than all previous ones.</summary>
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

    /// <summary>Advances the clock to a version assigned by another node.</summary>
    public void Observe(ulong version) => _clock.TryObserve(WallMs, HybridTime.Unpack(version, NodeId.None));

    /// <summary>The same for a time of the schema, which counts even if it is far ahead.</summary>
    public void Follow(HybridTime remote) => _clock.TryObserve(wallMs: remote.PhysicalMs, remote);
}
