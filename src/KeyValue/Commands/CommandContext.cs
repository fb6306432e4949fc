using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Commands;

/// <summary>A handler's arguments, reply and store. One per connection, reused for every command.</summary>
/// <remarks>Arguments point into the receive buffer. They are valid until the handler returns, and not after an await
/// in deferred work.</remarks>
internal sealed class CommandContext
{
    private byte[] _source = [];
    private int _origin;
    private ArgumentRange[] _ranges = [];
    private int _firstRange;
    private uint _parsedHash;

    internal CommandContext(Connection client, ShardMember member, ServerStatistics statistics) =>
        (Client, Member, Store, Timer) = (client, member, member.Store, new CommandTimer(this, member, statistics));

    /// <summary>Number of arguments, the command's name included.</summary>
    public int Count { get; private set; }

    /// <summary>Argument <paramref name="index"/>; 0 is the name as sent.</summary>
    public ReadOnlySpan<byte> this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count);
            ref readonly var range = ref _ranges[_firstRange + index];
            return new ReadOnlySpan<byte>(_source, _origin + range.Start, range.Length);
        }
    }

    public RespWriter Reply => Client.Output;

    public Connection Client { get; }

    public Keyspace Store { get; }

    internal ShardMember Member { get; }

    internal CommandTable Commands { get; set; } = null!;

    /// <summary>The server behind this connection, which is of a higher layer.</summary>
    internal object Host { get; set; } = null!;

    /// <summary>The cluster as this node sees it.</summary>
    public IClusterSource Cluster => Member.Cluster;

    /// <summary>The command (or subcommand) being run.</summary>
    public CommandSpec Command { get; internal set; } = null!;

    /// <summary>Wall clock, milliseconds since 1970, read once per batch of commands.</summary>
    public long NowMs { get; internal set; }

    /// <summary>The locally owned slot of the command's keys; -1 if it has no keys. In standalone mode, the first key's
    /// table.</summary>
    public int Slot { get; internal set; } = -1;

    /// <summary>The keys are in several tables, so the command runs with <see cref="Locks"/>.</summary>
    internal bool SpansSlots { get; set; }

    /// <summary>Held while a command, transaction or script may touch several tables; else null.</summary>
    internal SlotLocks? Locks { get; set; }

    /// <summary>Under <see cref="Locks"/>: a command without keys ran, so the reply depends on the whole log.</summary>
    internal bool ReadsAllTables { get; set; }

    /// <summary>Under <see cref="Locks"/>: the command passed a primary's gate, so a script may write.</summary>
    internal bool IsOnPrimary { get; set; }

    /// <summary>A script issued the command.</summary>
    internal bool IsNested { get; set; }

    /// <summary>Whether no memory could be freed the last time a command found <c>maxmemory</c> exceeded.</summary>
    internal bool LacksMemory { get; set; }

    /// <summary>The reply is an error from a script's command, already counted in the error statistics.</summary>
    internal bool IsErrorCounted { get; set; }

    /// <summary>The key positions of the command being routed. Each user fills the list on demand.</summary>
    internal List<(int Position, KeySpecification Specification)> Keys { get; } = [];

    /// <summary>The slot of argument 1, if the command was parsed ahead and that is its first key; else -1.</summary>
    internal int ParsedSlot { get; private set; } = -1;

    internal CommandTimer Timer { get; }

    /// <summary>Where commands are counted; held only during <c>CommandLoop.Run</c>.</summary>
    internal StatisticsShard Shard { get; set; } = null!;

    internal ValueTask? Deferred { get; set; }

    /// <summary>Writes the reply of completed deferred work.</summary>
    internal Action? DeferredAnswer { get; set; }

    /// <summary>As <see cref="Connection.Blocked"/>, but only the flow clears it, when it writes the reply.</summary>
    internal IBlockedCommand? Awaited { get; set; }

    /// <summary>Set by dispatch if the command did not run because its keys are in flight or its slot is not being
    /// served. The command is retried from the start when this task completes.</summary>
    internal Task? Parked { get; set; }

    /// <summary>Defers the reply until <paramref name="work"/> completes. This connection reads no further until then,
    /// so replies stay in order; other connections continue. The work may run on any thread and must not touch the
    /// arguments or <see cref="Reply"/>, from which earlier replies may be being sent. It returns an action that writes
    /// the reply in the connection's event-loop context.</summary>
    public void Defer(ValueTask<Action<RespWriter>> work)
    {
        var task = work.AsTask();
        Deferred = new ValueTask(task);
        DeferredAnswer = () => task.Result(Reply);
    }

    /// <summary>Writes the reply of completed deferred work, if any.</summary>
    internal void AnswerDeferred()
    {
        var answer = DeferredAnswer;
        DeferredAnswer = null;
        Awaited = null;
        answer?.Invoke();
    }

    /// <summary>The <see cref="KeyHash"/> of an argument.</summary>
    internal uint HashOf(int index) => index == 1 && ParsedSlot >= 0 ? _parsedHash : KeyHash.Of(this[index]);

    /// <summary>Raises a keyspace notification for a key of the client's database, after the change.</summary>
    /// <remarks>The store raises <c>new</c>, <c>keymiss</c>, <c>expired</c> and <c>evicted</c>. See also
    /// <see cref="TableEvents"/>.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Notify(KeyEvents kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if ((Store.Events & kind) != 0)
        {
            Store.EventRaised!(HeldMonitor, Client.Database, name, key);
        }
    }

    /// <summary>What stays locked until the command's writes are in the log; null if it holds no lock.</summary>
    internal object? HeldMonitor => Locks ?? (object?)(Slot >= 0 ? Store.Table(Slot) : null);

    /// <summary>An upper bound on the command's size in RESP, computed without scanning its arguments.</summary>
    internal long RequestBound
    {
        get
        {
            ref readonly var last = ref _ranges[_firstRange + Count - 1];
            return (32L * Count) + last.Start + last.Length - _ranges[_firstRange].Start;
        }
    }

    internal CommandArguments Words => new(_source.AsSpan(_origin), _ranges.AsSpan(_firstRange, Count));

    /// <summary>True if argument <paramref name="index"/> is <paramref name="upper"/> in any case (ASCII).</summary>
    public bool Is(int index, ReadOnlySpan<byte> upper) => Ascii.EqualsIgnoreCase(this[index], upper);

    /// <summary>Replies <c>ERR wrong number of arguments for 'name' command</c>.</summary>
    public void WrongArity() => Reply.Error($"ERR wrong number of arguments for '{Command.Name}' command");

    /// <summary>Replies <c>ERR syntax error</c>.</summary>
    public void SyntaxError() => Reply.Error("ERR syntax error"u8);

    /// <summary>Replies that argument 1 is not a subcommand, or does not take these arguments.</summary>
    internal void UnknownSubcommand() => Reply.Error(
    [
        .. "ERR unknown subcommand or wrong number of arguments for '"u8, .. this[1][..Math.Min(this[1].Length, 128)],
        .. Encoding.ASCII.GetBytes($"'. Try {Command.Name.Split('|')[0].ToUpperInvariant()} HELP."),
    ]);

    /// <summary>Returns the current command with a copy of its arguments.</summary>
    internal QueuedCommand Keep(CommandSpec spec)
    {
        var ranges = new ArgumentRange[Count];
        var length = 0;
        for (var i = 0; i < Count; i++)
        {
            ranges[i] = new ArgumentRange(length, this[i].Length);
            length += this[i].Length;
        }

        var arguments = new byte[length];
        for (var i = 0; i < Count; i++)
        {
            this[i].CopyTo(arguments.AsSpan(ranges[i].Start));
        }

        return new QueuedCommand(spec, Slot, arguments, ranges);
    }

    /// <summary>Makes a queued command the current one.</summary>
    internal void Take(QueuedCommand command)
    {
        Arguments(command.Arguments, 0, command.Ranges, command.Ranges.Length);
        Command = command.Spec;
        Slot = command.Slot;
    }

    internal void Arguments(byte[] source, int origin, ArgumentRange[] ranges, int count)
    {
        _source = source;
        _origin = origin;
        _ranges = ranges;
        Count = count;
        (_firstRange, ParsedSlot, SpansSlots) = (0, -1, false);
    }

    /// <summary>Makes a command of the batch the current one.</summary>
    internal void Take(byte[] source, int origin, ArgumentRange[] ranges, in ParsedCommand command)
    {
        // Comparing is cheaper than the write barrier, and within a batch they rarely change.
        if (_source != source || _ranges != ranges)
        {
            (_source, _ranges) = (source, ranges);
        }

        (_origin, _firstRange, Count, ParsedSlot) = (origin, command.FirstRange, command.Count, command.Slot);
        (_parsedHash, SpansSlots) = (command.Hash, false);
    }
}
