namespace Trefoil.KeyValue.Commands;

/// <summary>The state of a running script, for <see cref="BusyScripts"/>. Reused across runs.</summary>
internal sealed class RunningScript
{
    private const int Clean = 0;
    private const int Wrote = 1;
    private const int Killed = 2;

    private int _state;

    /// <summary>The context of the EVAL or FCALL.</summary>
    public CommandContext Caller { get; private set; } = null!;

    /// <summary>If true, FUNCTION KILL stops it instead of SCRIPT KILL.</summary>
    public bool IsFunction { get; private set; }

    public bool IsKilled => Volatile.Read(ref _state) == Killed;

    /// <summary>The timestamp of its first poll; 0 before, so that a short script reads no clock.</summary>
    public long Since { get; set; }

    public long PolledAt { get; set; }

    /// <summary>The script has run for a millisecond and is visible to other threads.</summary>
    public bool IsLong { get; set; }

    /// <summary>A copy of the command, made once the script has passed the threshold.</summary>
    public QueuedCommand? Command { get; set; }

    public void Begin(CommandContext caller, bool isFunction) =>
        (Caller, IsFunction, _state, Since, IsLong, Command) = (caller, isFunction, Clean, 0, false, null);

    /// <summary>Call before each write command. False if the script was killed and must change nothing.</summary>
    public bool TryWrite() => _state == Wrote || Interlocked.CompareExchange(ref _state, Wrote, Clean) != Killed;

    /// <summary>Thread-safe. False if the script has written, because a kill would leave partial effects.</summary>
    public bool TryKill() => Interlocked.CompareExchange(ref _state, Killed, Clean) != Wrote;
}
