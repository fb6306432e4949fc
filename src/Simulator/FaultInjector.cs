using Trefoil.Primitives;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator;

/// <summary>Injects the planned faults until <see cref="Heal"/>, in phases separated by quiet periods. Each kind of
/// fault has its own random schedule.</summary>
internal sealed partial class FaultInjector(Simulation world, Prng random)
{
    private readonly List<Undoing> _undoings = [];
    private int _phase;
    private long _committed = -1;
    private bool _healed;
    private bool _isCalm;

    /// <summary>The faults that are active now: a subset of the plan, or none.</summary>
    public FaultPlan Current { get; private set; } = world.Plan.Healed();

    /// <summary>Think time multiplier. Large in quiet periods, so long runs are mostly idle, as in reality.</summary>
    public double Ease => _isCalm && !_healed && world.Options.CrashStep is null ? 32 : 1;

    public void Start()
    {
        if (world.Plan.GoneAt is { } time)
        {
            world.Queue.At(time, () => Lose(Any()));
        }

        if (random.Chance(world.Plan.EarlyBurst))
        {
            Burst();
        }
        else
        {
            Calm();
        }
    }

    /// <summary>Stops all faults and restarts every node that is down but not lost.</summary>
    public void Heal()
    {
        Calm();
        _healed = true;
        foreach (var node in world.Nodes.Where(node => !node.Up && !node.Gone))
        {
            node.Start();
        }
    }

    private void Burst()
    {
        if (_healed)
        {
            return;
        }

        var commits = world.Counts[SimulationCounts.Progress.Commits];
        world.Counts.Add(SimulationCounts.Progress.QuietProgress, _committed >= 0 && commits > _committed ? 1 : 0);
        _isCalm = false;
        Begin(world.Plan.PartOf(random), "burst", world.Plan.BurstMin, world.Plan.BurstMax, Calm);
        var now = Current;
        Repeat(now.SlowNodes, SlowDown);
        Repeat(now.Partitions, Partition);
        Repeat(now.OneWayPartitions, CutOneWay);
        Repeat(now.Resets, ResetConnection);
        Repeat(now.Pauses, Pause);
        Repeat(now.Freezes, Freeze);
        Repeat(now.Crashes, Crash);
        Repeat(now.DiskFailures, FailDisk);
        Repeat(now.FullDisks, FillDisk);
        Repeat(now.SlowDisks, SlowDisk);
        Repeat(now.HungDisks, () => Any().Hang.Begin(random.Between(TimeSpan.FromSeconds(0.5), now.MaxHang)));
        Repeat(now.BitFlips, FlipBit);
        Repeat(now.ClockJumps, SetClock);
    }

    private void Calm()
    {
        if (_healed)
        {
            return;
        }

        foreach (var undoing in _undoings.Where(undoing => undoing.Phase == _phase))
        {
            undoing.Happen();
        }

        _undoings.Clear();
        foreach (var node in world.Nodes)
        {
            node.CheckSyncs();
        }

        _committed = world.Counts[SimulationCounts.Progress.Commits];
        _isCalm = true;
        Begin(world.Plan.Healed(), "calm", world.Plan.QuietMin, world.Plan.QuietMax, Burst);
    }

    private void Begin(FaultPlan plan, string what, TimeSpan min, TimeSpan max, Action then)
    {
        _phase++;
        Current = plan;
        world.Network.Redraw(plan);
        world.Note(what, -1, -1, (ulong)_phase, null);
        world.Queue.At(world.Now + random.Between(min, max), then);
    }

    /// <summary>Repeats a fault until the current phase ends.</summary>
    private void Repeat(TimeSpan? mean, Action happen)
    {
        if (mean is { } average)
        {
            var phase = _phase;
            world.Queue.At(world.Now + (average * (0.2 + (random.Fraction() * 1.6))), () =>
            {
                if (!_healed && phase == _phase)
                {
                    happen();
                    Repeat(mean, happen);
                }
            });
        }
    }

    /// <summary>Undoes a fault exactly once: after this time, or when the phase ends.</summary>
    private void UndoAfter(TimeSpan time, Action undo)
    {
        var undoing = new Undoing(_phase, undo);
        _undoings.Add(undoing);
        world.Queue.At(world.Now + time, undoing.Happen);
    }

    private SimulatedNode Any() => world.Nodes[random.Below(world.Nodes.Count)];

    private sealed class Undoing(int phase, Action undo)
    {
        private bool _done;

        public int Phase => phase;

        public void Happen()
        {
            if (!_done)
            {
                _done = true;
                undo();
            }
        }
    }
}
