using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Eviction;

namespace Trefoil.KeyValue.Scripting;

/// <summary>The running script or function. Decides whether it may start and whether each command may run.</summary>
/// <remarks>One instance is reused for all runs. Commands run on a separate client, so SELECT and the protocol version
/// do not affect the caller. Refusals that depend on the node's state come before the first write.</remarks>
internal sealed class ScriptRun(
    ShardMember member, Guard guard, ServerStatistics statistics, MemoryLimit memory, Monitors monitors,
    BusyScripts busy, Dispatcher dispatcher, ScriptHost scripts, Connection client)
{
    private const string OutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";

    /// <summary>Bytes by which a script may grow the keyspace if the process has no memory limit.</summary>
    private const long MaxGrowth = 1L << 30;

    /// <summary>Half of the size at which the log splits a record.</summary>
    private const long MaxEffectBytes = 128 << 20;

    private readonly RunningScript _running = new();
    private readonly ReplicationChecks _copies = new(member);
    private readonly DiskLimit _disk = new(member);
    private ScriptFlags _flags;
    private bool _lacksMemory;
    private long _maxStoreBytes;

    /// <summary>The context of the EVAL or FCALL.</summary>
    public CommandContext Caller => _running.Caller;

    /// <summary>The context for the arguments and replies of the script's commands.</summary>
    public CommandContext Inner => client.Context;

    /// <summary>False between runs, as while a library is loaded.</summary>
    public bool IsOn => client.ScriptCaller is not null;

    public bool IsFunction => _running.IsFunction;

    /// <summary>The script has asked, by <c>set_repl</c>, that its next writes skip the log or the replicas.</summary>
    public bool SkipsReplication { get; set; }

    private bool HasWritten => _maxStoreBytes > 0;

    /// <summary>Parses <c>numkeys</c> of EVAL or FCALL; false with the error written.</summary>
    public static bool TryCountKeys(CommandContext context, out int keys)
    {
        keys = 0;
        if (!context.TryInteger(2, out var count))
        {
            return false;
        }

        if (count < 0 || count > context.Count - 3)
        {
            context.Reply.Error(count < 0
                ? "ERR Number of keys can't be negative"u8
                : "ERR Number of keys can't be greater than number of args"u8);
            return false;
        }

        keys = (int)count;
        return true;
    }

    /// <summary>False with the error written, or the command parked.</summary>
    public bool TryBegin(CommandContext caller, ScriptFlags flags, bool isFunction)
    {
        var isReadOnlyCommand = caller.Command.Has(CommandFlags.ReadOnly);
        _flags = isReadOnlyCommand ? flags | ScriptFlags.NoWrites : flags;
        _lacksMemory = caller.LacksMemory && memory.IsExceeded
            && (flags & (ScriptFlags.AllowOom | ScriptFlags.NoWrites)) == 0;
        if (!Has(ScriptFlags.NoWrites) && _copies.TryPark(caller))
        {
            return false;
        }

        if (StartRefusal(flags, isReadOnlyCommand) is { } refusal)
        {
            caller.Reply.Error(refusal);
            return false;
        }

        if (monitors.Any)
        {
            monitors.Show(caller, caller.Command);
        }

        // One reading of the clock for the whole script. A transaction has its own already.
        var micros = caller.Client.Running is null ? member.NowMicros : caller.NowMs * 1000;
        Inner.NowMs = caller.NowMs = micros / 1000;
        Inner.Shard = caller.Shard;
        client.ActFor(caller.Client, micros);
        client.Output.MaxBytes = (int)Math.Min(scripts.MemoryLimit, Array.MaxLength);
        _running.Begin(caller, isFunction);
        (_maxStoreBytes, SkipsReplication) = (0, false);
        return true;
    }

    public void End()
    {
        busy.End(_running);
        client.ScriptCaller = null;
        client.Output.Drain(client.Output.Length);
    }

    /// <summary>Serves other clients if the script is overdue. True if it was killed.</summary>
    public bool Interrupt() => IsOn && busy.Poll(_running);

    /// <summary>Runs or refuses the command in <see cref="Inner"/>, whose reply is then the only one there.</summary>
    public void Call()
    {
        var inner = Inner;
        inner.Reply.Drain(inner.Reply.Length);
        var spec = Find();
        if ((spec is null ? "ERR Unknown command called from script" : Refusal(spec)) is { } refusal)
        {
            inner.Reply.Error(refusal);
            statistics.Rejected(inner, spec, mark: 0);
            return;
        }

        if (dispatcher.RunNested(inner, spec!, Caller))
        {
            return;
        }

        statistics.Rejected(inner, spec, mark: 0);
        if (Has(ScriptFlags.AllowCrossSlotKeys) && inner.Reply.Written.EndsWith("same slot\r\n"u8))
        {
            inner.Reply.Truncate(0);
            inner.Reply.Error("ERR When sharded, Trefoil keeps a script in one hash slot, even with allow-cross-slot-keys"u8);
        }
    }

    /// <summary>The table entry of the command in <see cref="Inner"/>, or null.</summary>
    public CommandSpec? Find()
    {
        var spec = Inner.Commands.Find(Inner[0]);
        return spec?.SubcommandIndex is null || Inner.Count == 1 ? spec : CommandTable.Find(spec, Inner[1]);
    }

    public Denial? DenialOf(CommandSpec spec) =>
        guard.DenialOf(Caller.Client, spec, Inner.Words, client.Database);

    private bool Has(ScriptFlags flag) => (_flags & flag) != 0;

    private string? StartRefusal(ScriptFlags flags, bool isReadOnlyCommand)
    {
        var view = member.View;
        var mayWrite = (flags & (ScriptFlags.NoWrites | ScriptFlags.Undeclared)) == 0;
        return mayWrite && _lacksMemory ? OutOfMemory
            : mayWrite && _copies.WriteRefusal(view) is { } refusal ? refusal
            : view.IsReplica && _copies.IsStale && !Has(ScriptFlags.AllowStale) ? ReplicationChecks.MasterDown
            : Has(ScriptFlags.NoCluster) && !view.IsStandalone ? "ERR Can not run script on cluster, 'no-cluster' flag is set."
            : mayWrite && isReadOnlyCommand ? "ERR Can not execute a script with write flag using *_ro command."
            : null;
    }

    private string? Refusal(CommandSpec spec)
    {
        if (!spec.AcceptsArity(Inner.Count) || spec.Handler is null)
        {
            return "ERR Wrong number of args calling command from script";
        }

        if (!spec.IsScriptable && !(spec.Name == "debug" && scripts.AllowsDebug))
        {
            return "ERR This Redis command is not allowed from script";
        }

        if (DenialOf(spec) is { } denial)
        {
            guard.NoteRefusal(client, spec, denial, Caller.Client.UserName);
            return $"ERR ACL failure in script: {denial.Message(Caller.Client.UserName)}";
        }

        if (Has(ScriptFlags.AllowStale) && !spec.Has(CommandFlags.Stale) && member.View.IsReplica && _copies.IsStale)
        {
            return "ERR Can not execute the command on a stale replica";
        }

        return Has(ScriptFlags.NoWrites) && spec.IsReplicated ? "ERR Write commands are not allowed from read-only scripts."
            : !spec.Has(CommandFlags.Write) ? null
            : SkipsReplication ? "ERR Trefoil logs and replicates every write: remove set_repl from the script, or use REPL_ALL"
            : HasWritten ? LaterWriteRefusal(spec)
            : FirstWriteRefusal(spec);
    }

    private string? FirstWriteRefusal(CommandSpec spec)
    {
        var refusal = _lacksMemory && spec.Has(CommandFlags.DenyOom)
            ? OutOfMemory
            : _copies.WriteRefusal(member.View)
                ?? _disk.Refusal(spec.Has(CommandFlags.DenyOom) && !Has(ScriptFlags.AllowOom), bytes: 0)
                ?? (_running.TryWrite() ? null : "ERR Script killed by user");
        if (refusal is null)
        {
            var room = member.Settings.MemoryRoom;
            _maxStoreBytes = room > 0 ? room / 8 * 7 : member.Store.Bytes + MaxGrowth;
        }

        return refusal;
    }

    /// <summary>As in Redis, <c>maxmemory</c> never stops a script midway. These limits protect the process.</summary>
    private string? LaterWriteRefusal(CommandSpec spec)
    {
        var room = member.Settings.MemoryRoom;
        var maxEffects = room > 0 ? Math.Min(room / 16, MaxEffectBytes) : MaxEffectBytes;
        return Caller.Locks!.CountOpenBytes() > maxEffects
            ? $"ERR The script has written more than {maxEffects} bytes, the limit of one script. Divide the work among calls"
            : spec.Has(CommandFlags.DenyOom) && member.Store.Bytes > _maxStoreBytes
            ? "OOM The script's writes have used up the memory that one script may take. Divide the work among calls"
            : null;
    }
}
