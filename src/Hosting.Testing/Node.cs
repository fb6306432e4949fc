using Trefoil.Consensus;
using Trefoil.Consensus.Machines;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Hosting.Testing;

/// <summary>One simulated machine: the real core and store, on a disk that loses what was not synced.</summary>
internal sealed class Node(string name, World world, Network network, History history, Subject subject)
{
    private const int NewVersion = 2;

    private readonly double _clockRate = 0.98 + (0.04 * world.Random.Fraction());
    private readonly List<MachineInput> _inbox = [];
    private Process? _process;
    private TimeSpan _pausedUntil;
    private bool _isDiskFailing; // otherwise an IOException is the application's

    public required MachineConfig Config { get; init; }

    public string Name => name;

    public HostPort Address { get; set; } = new(name, 1);

    public MemoryDisk Disk { get; set; } = new();

    public bool IsUp => _process is not null;

    public ulong Id { get; private set; }

    public RaftNode Raft => _process!.Core.Raft;

    /// <summary>Whether its next process runs the previous version.</summary>
    public bool IsPrevious { get; set; } = subject.IsUpgrade;

    /// <summary>It knows that all members run the new version.</summary>
    public bool IsGroupUpgraded => _process?.Machine.GroupVersion == NewVersion;

    /// <summary>Called when it may end, after <see cref="Stop"/>.</summary>
    public required Action<Node> Stopped { get; init; }

    /// <summary>Called when a failed write has ended the process.</summary>
    public required Action<Node> DiskFailed { get; init; }

    public void Start()
    {
        RepairDisk();
        var (store, start) = MachineStore.Open(Disk, "simulation", world.Random, segmentBytes: 8 << 10);
        var machine = new RecordedMachine(subject, history, name, IsPrevious);
        world.Trace($"{name} starts{(IsPrevious ? " with the previous version" : "")}");
        Id = start.Identity.Node.Low;
        var config = Config with { Version = IsPrevious ? NewVersion - 1 : NewVersion };
        var core = new MachineNode(config, start, Address, world.Random.Fork());
        var applier = core.CreateApplier(machine, write => Later(world.Milliseconds(0, 200), () => Post(write())));
        _process = new(core, store, machine, applier, world.Now);
        WakeAfter(TimeSpan.Zero);
    }

    public void Crash(CrashMode mode)
    {
        world.Trace($"{name} {(mode == CrashMode.KeepAll ? "is killed" : "loses power")}");
        (_process, _pausedUntil) = (null, TimeSpan.Zero);
        _inbox.Clear();
        Disk.Crash(world.Random, mode);
    }

    public void Pause(TimeSpan duration)
    {
        world.Trace($"{name} pauses for {(int)duration.TotalMilliseconds} ms");
        _pausedUntil = world.Now + duration;
    }

    public void FailDisk(int afterCalls)
    {
        Disk.FailAt(afterCalls, stays: true);
        _isDiskFailing = true;
    }

    public void RepairDisk()
    {
        Disk.Repair();
        _isDiskFailing = false;
    }

    public void BlockStateMachine(TimeSpan duration)
    {
        world.Trace($"the state machine of {name} blocks for {(int)duration.TotalMilliseconds} ms");
        Work(duration, static () => { });
    }

    /// <summary>An orderly stop.</summary>
    public void Stop()
    {
        world.Trace($"{name} is told to stop");
        Post(new MachineInput.StepDown());
        Later(Config.HandOverTimeout, () => Stopped(this));
    }

    /// <summary>The token of a request is a <see cref="Call"/>.</summary>
    public void Post(MachineInput input)
    {
        if (IsUp)
        {
            _inbox.Add(input);
            WakeAfter(world.Milliseconds(0, 1));
        }
    }

    /// <summary>Runs something in the present process, unless that has ended by then.</summary>
    private void Later(TimeSpan delay, Action action)
    {
        var process = _process;
        world.After(delay, () =>
        {
            try
            {
                if (process is not null && ReferenceEquals(process, _process))
                {
                    action();
                }
            }
            catch (IOException) when (_isDiskFailing)
            {
                DiskFailed(this);
            }
        });
    }

    /// <summary>Stands in for the state machine's thread.</summary>
    private void Work(TimeSpan duration, Action job)
    {
        if (_process is { } process)
        {
            process.BusyUntil = (process.BusyUntil > world.Now ? process.BusyUntil : world.Now) + duration;
            Later(process.BusyUntil - world.Now, job);
        }
    }

    private void WakeAfter(TimeSpan delay)
    {
        var (process, at) = (_process!, world.Now + (delay > TimeSpan.Zero ? delay : TimeSpan.Zero));
        if (at < process.WakesAt)
        {
            process.WakesAt = at;
            Later(delay, () =>
            {
                if (process.WakesAt == at)
                {
                    process.WakesAt = TimeSpan.MaxValue;
                    Round(process);
                }
            });
        }
    }

    private void Round(Process process)
    {
        if (world.Now < _pausedUntil)
        {
            WakeAfter(_pausedUntil - world.Now);
            return;
        }

        var (core, now, effects) = (process.Core, (world.Now - process.Began) * _clockRate, new List<MachineEffect>());
        _inbox.ForEach(input => core.Handle(now, input, effects));
        _inbox.Clear();
        core.Tick(now, effects);
        effects.ForEach(effect => Perform(process, effect));
        history.Joined(core.Identity.Group);
        WakeAfter(((core.Deadline - now) / _clockRate) + TimeSpan.FromMicroseconds(10));
        if (core.Status().MayStop)
        {
            Stopped(this);
        }
    }

    private void Perform(Process process, MachineEffect effect)
    {
        switch (effect)
        {
            case MachineEffect.Send send: network.Send(this, send); break;
            case MachineEffect.Note note: world.Trace($"{name}: {note.Text}"); break;
            case MachineEffect.Answer answer: ((Call)answer.Token).End(answer.Outcome, process.Machine.Latest); break;
            case MachineEffect.EndJobs end: Post(new MachineInput.JobsEnded(end.Serial)); break;
            case MachineEffect.Release release: release.File.Dispose(); break;
            case MachineWork work: Work(world.Milliseconds(0, 1), () => Run(process, work)); break;
            case MachineEffect.Lease lease:
                history.Leased(name, lease.Term, process.Began + (lease.Until / _clockRate));
                break;
            default: process.Store.Perform(effect); break;
        }
    }

    private void Run(Process process, MachineWork work)
    {
        Post(process.Applier.Run(work));

        // During an upgrade a node may differ from its group, as long as it serves nothing from that state.
        if (!subject.IsUpgrade)
        {
            history.Check(process.Machine.Latest);
        }
    }

    private sealed record Process(
        MachineNode Core, MachineStore Store, RecordedMachine Machine, Applier Applier, TimeSpan Began)
    {
        public TimeSpan WakesAt { get; set; } = TimeSpan.MaxValue;

        public TimeSpan BusyUntil { get; set; }
    }
}
