using Trefoil.ControlPlane;

namespace Trefoil.Simulator.Nodes;

/// <summary>Models a hung disk: the control thread that it blocks and the watchdog that detects it.</summary>
internal sealed class DiskHang(SimulatedNode node, Simulation world)
{
    /// <summary>The longest that a node's watchdog takes with default settings.</summary>
    private static readonly TimeSpan NoticedAfter = TimeSpan.FromSeconds(2.25);

    private readonly List<ControlInput> _inbox = [];
    private ControlEffect[]? _unperformed;
    private TimeSpan _until;

    public bool IsOn => world.Now < _until;

    /// <summary>Remaining duration of the hang; zero if there is none.</summary>
    public TimeSpan Left => IsOn ? _until - world.Now : TimeSpan.Zero;

    /// <summary>True while the control thread is blocked in a write.</summary>
    public bool BlocksControl => _unperformed is not null;

    public void Begin(TimeSpan length)
    {
        if (!node.Up || IsOn)
        {
            return;
        }

        world.Counts.Add(SimulationCounts.Fault.HungDisk);
        world.Note("hang", node.Index, -1, (ulong)length.Ticks, $"the disk hangs for {length}");
        _until = world.Now + length;
        if (length > NoticedAfter)
        {
            Notice(NoticedAfter, isStalled: true);
            Notice(length, isStalled: false);
        }
    }

    /// <summary>Ends the hang with the process. The next process finds a working disk.</summary>
    public void Clear()
    {
        (_until, _unperformed) = (TimeSpan.Zero, null);
        _inbox.Clear();
    }

    /// <summary>Holds these effects, the first of which writes, until the disk responds.</summary>
    public void Block(ControlEffect[] effects) => _unperformed = effects;

    /// <summary>True if the input has to wait for the control thread.</summary>
    public bool Holds(ControlInput input)
    {
        if (BlocksControl)
        {
            _inbox.Add(input);
        }

        return BlocksControl;
    }

    /// <summary>Returns the held effects and inputs, in order.</summary>
    public (ControlEffect[] Effects, ControlInput[] Inputs) Unblock()
    {
        (ControlEffect[], ControlInput[]) waited = (_unperformed!, [.. _inbox]);
        Clear();
        return waited;
    }

    private void Notice(TimeSpan delay, bool isStalled) => SimulatedKeys.InLife(node, world, delay, () =>
    {
        node.Post(new ControlInput.DiskStalled(isStalled));
        foreach (var member in world.Options.Shards ? node.Members.Running : [])
        {
            member.Keys.Server.SetDiskStalled(isStalled);
        }
    });
}
