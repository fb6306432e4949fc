using System.Collections.Concurrent;
using Trefoil.KeyValue.Cluster;

namespace Trefoil.KeyValue.Commands;

/// <summary>Scripts that run for long, and what other clients are told meanwhile. Thread-safe.</summary>
/// <remarks>
/// <code>script.Begin → Poll from the count hook → End</code>
/// Past <c>busy-reply-threshold</c>, the script's thread serves the other clients from <see cref="Poll"/>. It holds slot
/// locks and an unfinished record, and the locks are re-entrant. So while <see cref="IsOn"/>, only commands that need
/// no slot run, and clean-up that needs one goes through <see cref="OrLater"/>.
/// </remarks>
internal sealed class BusyScripts(ShardMember member)
{
    private const string Unkillable = "UNKILLABLE Sorry the script already executed write commands against the dataset. "
        + "You can either wait the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.";

    /// <summary>How long a script that has written may delay a stop, if the threshold is higher or off.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly ConcurrentQueue<Action> _later = new();
    private volatile RunningScript[] _long = [];
    private volatile RunningScript? _overdue;
    private volatile bool _isStopping;

    /// <summary>Whether a script has run for a millisecond or more. This check is the only per-command cost.</summary>
    public bool Any => _long.Length > 0;

    /// <summary>A script has passed the threshold.</summary>
    public bool IsOn => _overdue is not null;

    /// <summary>The script that has passed the threshold.</summary>
    public RunningScript? Overdue => _overdue;

    /// <summary>Runs one non-blocking event-loop round. Set by a transport whose threads would be stuck.</summary>
    public Action ServeClients { get; set; } = () => { };

    /// <summary>From the count hook, on the script's thread. True if the script must end now.</summary>
    public bool Poll(RunningScript script)
    {
        var now = member.Time.GetTimestamp();
        if (script.Since == 0)
        {
            script.Since = script.PolledAt = now;
        }
        else if (now - script.PolledAt >= member.Time.TimestampFrequency / 1000)
        {
            Watch(script);
            script.PolledAt = member.Time.GetTimestamp();
        }

        return script.IsKilled;
    }

    /// <summary>Called when the script has ended, with any outcome.</summary>
    public void End(RunningScript script)
    {
        if (script.IsLong)
        {
            Forget(script);
        }
    }

    /// <summary>SCRIPT KILL or FUNCTION KILL.</summary>
    public void Kill(CommandContext context, bool functions)
    {
        // Under the lock, so that the instance cannot have started another run.
        lock (_lock)
        {
            if (_overdue is not { } script)
            {
                context.Reply.Error("NOTBUSY No scripts in execution right now."u8);
            }
            else if (script.IsFunction != functions)
            {
                Refuse(context);
            }
            else if (script.TryKill())
            {
                context.Reply.Ok();
            }
            else
            {
                context.Reply.Error(Unkillable);
            }
        }
    }

    public void Refuse(CommandContext context) => context.Reply.Error(
        $"BUSY Redis is busy running a script. You can only call {(_overdue is { IsFunction: true } ? "FUNCTION" : "SCRIPT")} KILL "
        + "or SHUTDOWN NOSAVE.");

    /// <summary>For shutdown: kills scripts from now on. False if a running one has written and so continues.</summary>
    public bool TryStop()
    {
        lock (_lock)
        {
            _isStopping = true;
            return Array.TrueForAll(_long, script => script.TryKill());
        }
    }

    /// <summary>Exits while a script still holds its tables, so that no log or snapshot gets its writes.</summary>
    public void Halt()
    {
        member.Warn("the node stops in the middle of a script. The script's writes are discarded");
        member.CommitLog();
        member.Store.Log?.WaitUntilDurable();
        Environment.Exit(0);
    }

    /// <summary>Runs cleanup that takes a slot's lock: now, or on the first tick after an overdue script.</summary>
    public void OrLater(Action cleanUp)
    {
        if (IsOn)
        {
            _later.Enqueue(cleanUp);
        }
        else
        {
            cleanUp();
        }
    }

    public void Tick()
    {
        while (_later.TryDequeue(out var cleanUp))
        {
            cleanUp();
        }
    }

    private void Watch(RunningScript script)
    {
        if (!script.IsLong)
        {
            script.IsLong = true;
            Update(running => [.. running, script]);
        }

        var (threshold, elapsed) = (member.Settings.BusyReplyThresholdMs, member.Time.GetElapsedTime(script.Since));
        if (_isStopping && !script.TryKill() && member.Storage is not null && (IsOn || elapsed > StopPatience))
        {
            Halt();
        }

        if (script.Command is null)
        {
            if (threshold == 0 || elapsed.TotalMilliseconds < threshold)
            {
                return;
            }

            script.Command = script.Caller.Keep(script.Caller.Command);
            Update(running => running);
            member.Warn($"a script of client {script.Caller.Client.Address} has run for more than {threshold} ms, and other "
                + $"clients get BUSY. {(script.IsFunction ? "FUNCTION" : "SCRIPT")} KILL ends it, unless it has written");
        }

        ServeClients();
    }

    /// <summary>Separate from <see cref="End"/>, which would otherwise allocate the closure for every script.</summary>
    private void Forget(RunningScript script) => Update(running => [.. running.Where(other => other != script)]);

    private void Update(Func<RunningScript[], RunningScript[]> change)
    {
        lock (_lock)
        {
            _long = change(_long);
            _overdue = Array.Find(_long, script => script.Command is not null);
        }
    }
}
