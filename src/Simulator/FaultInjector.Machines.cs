using Trefoil.Simulator.Nodes;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator;

/// <summary>Machine faults: processes, disks and clocks.</summary>
internal sealed partial class FaultInjector
{
    private SimulatedNode? _damaged;

    /// <summary>Crashes the process in a random crash mode and restarts it after a delay.</summary>
    public void CrashAndRestart(SimulatedNode node)
    {
        var mode = (CrashMode)random.Below(3);
        world.Counts.Add(mode switch
        {
            CrashMode.KeepAll => SimulationCounts.Fault.CrashKept,
            CrashMode.LoseAll => SimulationCounts.Fault.CrashLost,
            _ => SimulationCounts.Fault.CrashTorn,
        });
        node.Crash(mode);
        var pause = random.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(random.Chance(0.2) ? 15 : 2));
        world.Queue.At(world.Now + pause, () =>
        {
            if (!node.Up && !node.Gone)
            {
                world.Counts.Add(SimulationCounts.Fault.Restart);
                node.Start();
            }
        });
    }

    private void Pause()
    {
        var node = Any();
        world.Counts.Add(SimulationCounts.Fault.Pause);
        var length = random.Between(TimeSpan.FromSeconds(0.3), Current.MaxPause);
        world.Note("pause", node.Index, -1, (ulong)length.Ticks, length.ToString());
        node.Pause(world.Now + length);
    }

    /// <summary>As a hypervisor does. The machine's clients may reach it again before its peers do.</summary>
    private void Freeze()
    {
        var primary = world.Nodes.FirstOrDefault(each => each.Keys.Answers && random.Chance(0.7));
        if ((primary ?? Any()) is not { IsPaused: false } node)
        {
            return;
        }

        var until = world.Now + random.Between(TimeSpan.FromSeconds(0.3), Current.MaxPause);
        world.Counts.Add(SimulationCounts.Fault.Freeze);
        world.Note("pause", node.Index, -1, (ulong)until.Ticks, $"with its clock, until {until}");
        node.Pause(until);
        node.Clock.Stop(until);
        foreach (var peer in world.Nodes.Where(peer => peer != node))
        {
            world.Network.Cut(peer.Index, node.Index);
            var heardAt = until + random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(200));
            world.Queue.At(heardAt, () => world.Network.Mend(peer.Index, node.Index));
        }
    }

    /// <summary>Crashes one node, or sometimes all, between two effects or between two rounds.</summary>
    private void Crash()
    {
        var all = random.Chance(0.1);
        foreach (var node in all ? world.Nodes : [Any()])
        {
            if (!node.Up)
            {
                continue;
            }

            if (random.Chance(0.6))
            {
                node.CrashAfter(random.Below(8));
            }
            else
            {
                CrashAndRestart(node);
            }
        }
    }

    /// <summary>A copy of a shard begins. While there are crashes, one of its ends may crash before it is done.</summary>
    public void CopyBegins(SimulatedNode source, SimulatedNode target)
    {
        if (Current.Crashes is null || !random.Chance(0.3))
        {
            return;
        }

        var (victim, phase) = (random.Chance(0.5) ? source : target, _phase);
        world.Queue.At(world.Now + random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(50)), () =>
        {
            if (phase == _phase && victim.Up)
            {
                CrashAndRestart(victim);
            }
        });
    }

    private void FailDisk()
    {
        var node = Any();
        if (node.Up)
        {
            node.FailDisk(random.Below(6));
        }
    }

    /// <summary>Fills a disk for a while. The consequences are up to the process.</summary>
    private void FillDisk()
    {
        var node = Any();
        world.Counts.Add(SimulationCounts.Fault.FullDisk);
        world.Note("full", node.Index, -1, 1, "no space left");
        node.FillDisk(true);
        UndoAfter(random.Between(TimeSpan.FromSeconds(0.1), Current.MaxFull), () =>
        {
            world.Note("full", node.Index, -1, 0, "space again");
            node.FillDisk(false);
        });
    }

    private void SlowDisk()
    {
        var node = Any();
        var by = random.Between(TimeSpan.Zero, Current.MaxSlowSync);
        world.Counts.Add(SimulationCounts.Fault.SlowDisk);
        world.Note("slow", node.Index, -1, (ulong)by.Ticks, $"syncs take up to {by}");
        node.SlowSync = by;
        if (node.Up && Current.MaxStaleMap > TimeSpan.Zero)
        {
            node.HoldMap(world.Now + random.Between(TimeSpan.Zero, Current.MaxStaleMap));
        }

        UndoAfter(random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15)), () => node.SlowSync = TimeSpan.Zero);
    }

    /// <summary>Flips a bit on the disk of a stopped machine. It is always the same machine, so that the others have
    /// intact copies to repair from.</summary>
    private void FlipBit()
    {
        _damaged ??= Any();
        if (_damaged.Gone)
        {
            return;
        }

        if (_damaged.Up)
        {
            CrashAndRestart(_damaged);
        }

        world.Counts.Add(SimulationCounts.Fault.BitFlip, _damaged.FlipBit() ? 1 : 0);
    }

    /// <summary>Steps a machine's wall clock forwards or backwards, by a small or large amount.</summary>
    private void SetClock()
    {
        var node = Any();
        world.Counts.Add(SimulationCounts.Fault.ClockJump);
        var most = Current.MaxClockJump;
        var by = random.Between(-most, most) * (random.Chance(0.5) ? 1 : 0.01);
        world.Note("clock", node.Index, -1, (ulong)by.Ticks, by.ToString());
        node.Clock.Jump(by);
    }

    /// <summary>Loses a machine and its data for good. Also used when a disk is found damaged: the operator wipes it,
    /// so it would return as a different node.</summary>
    public void Lose(SimulatedNode node)
    {
        world.Counts.Add(SimulationCounts.Fault.Gone);
        world.Note("gone", node.Index, -1, 0, "for good");
        node.Gone = true;
        world.Traffic.Operators.Lost(node);
        if (node.Up)
        {
            node.Crash(CrashMode.LoseAll);
        }
    }
}
