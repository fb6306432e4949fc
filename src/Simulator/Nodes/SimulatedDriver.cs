using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>The inbox and the thread of a key member's driver, as world events. It lives as long as the member runs.</summary>
/// <param name="member">Its owner.</param>
/// <param name="random">Draws how long the thread takes to wake.</param>
/// <param name="round">Handles a batch, and returns when the next round is due, on the machine's clock.</param>
internal sealed class SimulatedDriver<TInput>(SimulatedMember member, Prng random, Func<List<TInput>, TimeSpan> round)
    where TInput : class
{
    /// <summary>How often the thread is descheduled, so that it gets larger batches and skips topologies.</summary>
    private const double DescheduledShare = 0.02;

    private static readonly TimeSpan UsualDelay = TimeSpan.FromMicroseconds(300);
    private static readonly TimeSpan DescheduledDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LeastSleep = TimeSpan.FromMicroseconds(100);

    private readonly Simulation _world = member.Node.World;
    private readonly uint _life = member.Life;
    private List<TInput> _inbox = [];
    private TimeSpan _timerAt = TimeSpan.MaxValue;
    private bool _isRung;

    public void Post(TInput input)
    {
        _inbox.Add(input);
        Ring();
    }

    /// <summary>Runs a round on the thread that has the input, unless the process is paused.</summary>
    public void Handle(TInput input)
    {
        _inbox.Add(input);
        if (member.Node.IsPaused)
        {
            Ring();
        }
        else
        {
            Run();
        }
    }

    public void Ring()
    {
        if (_isRung)
        {
            return;
        }

        _isRung = true;
        var longest = random.Chance(DescheduledShare) ? DescheduledDelay : UsualDelay;
        After(random.Between(TimeSpan.Zero, longest), () =>
        {
            _isRung = false;
            Run();
        });
    }

    /// <summary>Runs a round at this time of the machine's clock, or earlier.</summary>
    public void WakeAt(TimeSpan due) => SetTimer(member.Node.Clock.WorldAt(due));

    /// <summary>Proposes a command, and posts the input that its result translates to.</summary>
    public void Propose(Func<RequestId, TopologyCommand> build, Func<CommandResult, TInput?> translate) =>
        member.Keys.Cluster.Propose(build, result =>
        {
            if (translate(result) is { } input)
            {
                Post(input);
            }
        });

    private void Run()
    {
        var batch = _inbox;
        _inbox = [];
        var due = TimeSpan.MaxValue;
        if (member.Keys.Guarded(() => due = round(batch)))
        {
            WakeAt(due);
        }
    }

    private void SetTimer(TimeSpan due)
    {
        var at = due > _world.Now ? due : _world.Now + LeastSleep;
        if (at >= _timerAt)
        {
            return;
        }

        _timerAt = at;
        After(at - _world.Now, () =>
        {
            if (_timerAt == at)
            {
                _timerAt = TimeSpan.MaxValue;
                Run();
            }
        });
    }

    private void After(TimeSpan delay, Action action)
    {
        if (member.Life == _life)
        {
            member.After(delay, action);
        }
    }
}
