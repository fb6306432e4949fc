using Trefoil.Consensus;
using Trefoil.Consensus.Machines;
using Trefoil.Primitives;
using Trefoil.Storage;

namespace Trefoil.Hosting.Testing;

/// <summary>One simulated machine: the real core and store, on a disk that loses what was not synced.</summary>
internal sealed class Node(string name, World world, Network network, History history, Subject subject)
{
    private readonly double _clockRate = 0.98 + (0.04 * world.Random.Fraction());
    private readonly List<MachineInput> _inbox = [];
    private Process? _process;
    private TimeSpan _pausedUntil;

    public required MachineConfig Config { get; init; }

    public string Name => name;

    public HostPort Address { get; set; } = new(name, 1);

    public MemoryDisk Disk { get; set; } = new();

    public bool IsUp => _process is not null;

    public ulong Id { get; private set; }

    public RaftNode Raft => _process!.Core.Raft;

    /// <summary>How many commands its state includes.</summary>
    public int Position => _process!.Machine.Position;

    /// <summary>Called when a failed write has ended the process.</summary>
    public required Action<Node> DiskFailed { get; init; }

    public void Start()
    {
        Disk.Repair();
        var (store, identity, restore) = MachineStore.Open(Disk, "simulation", world.Random, segmentBytes: 8 << 10);
        var machine = new RecordedMachine(subject);
        world.Trace($"{name} starts");
        Id = identity.Node.Low;
        var core = new MachineNode(Config, identity, restore, Address, machine, world.Random.Fork());
        _process = new(core, store, machine, world.Now);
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

    /// <summary>The token of a request is an <see cref="Action{Outcome}"/>, which a crash never calls.</summary>
    public void Post(MachineInput input)
    {
        if (IsUp)
        {
            _inbox.Add(input);
            WakeAfter(world.Milliseconds(0, 1));
        }
    }

    private void WakeAfter(TimeSpan delay)
    {
        var (process, at) = (_process!, world.Now + (delay > TimeSpan.Zero ? delay : TimeSpan.Zero));
        if (at < process.WakesAt)
        {
            process.WakesAt = at;
            world.After(delay, () =>
            {
                if (ReferenceEquals(process, _process) && process.WakesAt == at)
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
        var done = effects.TakeWhile(effect => TryPerform(process, effect)).ToList();

        // If a write has failed, only a sole voter may have applied what is not durable. A compaction comes after that.
        var answers = done.OfType<MachineEffect.Answer>().ToList();
        var isDurable = done.Count == effects.Count || !core.Raft.Configuration.IsSoleVoter(Id)
            || effects[done.Count] is MachineEffect.Persist { Write.KeepFrom: > 0 };
        (isDurable ? process.Machine.Steps : []).ForEach(step => history.Check(name, step));
        process.Machine.Steps.Clear();
        (isDurable ? answers : []).ForEach(answer => ((Action<Outcome>)answer.Token)(answer.Outcome));
        if (done.Count < effects.Count)
        {
            DiskFailed(this);
            return;
        }

        history.Joined(core.Identity.Group);
        WakeAfter(((core.Deadline - now) / _clockRate) + TimeSpan.FromMicroseconds(10));
    }

    private bool TryPerform(Process process, MachineEffect effect)
    {
        switch (effect)
        {
            case MachineEffect.Send send: network.Send(this, send); break;
            case MachineEffect.Note note: world.Trace($"{name}: {note.Text}"); break;
            case MachineEffect.Lease lease:
                history.Leased(name, lease.Term, process.Began + (lease.Until / _clockRate));
                break;
        }

        try
        {
            process.Store.Perform(effect);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private sealed record Process(MachineNode Core, MachineStore Store, RecordedMachine Machine, TimeSpan Began)
    {
        public TimeSpan WakesAt { get; set; } = TimeSpan.MaxValue;
    }
}
