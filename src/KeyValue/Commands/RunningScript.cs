namespace Trefoil.KeyValue.Commands;

/// <summary>What <see cref="BusyScripts"/> knows of a script that runs. One instance serves one run after another.</summary>
internal sealed class RunningScript
{
    private const int Clean = 0;
    private const int Wrote = 1;
    private const int Killed = 2;

    private int _state;

    /// <summary>Has the EVAL or FCALL.</summary>
    public CommandContext Caller { get; private set; } = null!;

    /// <summary>It is ended by FUNCTION KILL, not by SCRIPT KILL.</summary>
    public bool IsFunction { get; private set; }

    public bool IsKilled => Volatile.Read(ref _state) == Killed;

    /// <summary>The timestamp of its first poll; 0 before, so that a short script reads no clock.</summary>
    public long Since { get; set; }

    public long PolledAt { get; set; }

    /// <summary>It has run for a millisecond, and other threads can find it.</summary>
    public bool IsLong { get; set; }

    /// <summary>A copy of the command, once it has passed the threshold.</summary>
    public QueuedCommand? Command { get; set; }

    public void Begin(CommandContext caller, bool isFunction) =>
        (Caller, IsFunction, _state, Since, IsLong, Command) = (caller, isFunction, Clean, 0, false, null);

    /// <summary>Before each write command. False if it was killed: it must then change nothing.</summary>
    public bool TryWrite() => _state == Wrote || Interlocked.CompareExchange(ref _state, Wrote, Clean) != Killed;

    /// <summary>From any thread. False if it has written, because half of its effects would stay.</summary>
    public bool TryKill() => Interlocked.CompareExchange(ref _state, Killed, Clean) != Wrote;
}
