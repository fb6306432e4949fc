using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>The next commands of a pipeline, parsed ahead so that the cache misses of their keys overlap.</summary>
/// <remarks>It holds only data derived from the input, and makes no decisions. Commands that have not run when the loop
/// returns are dropped and parsed again, so one batch serves all connections of a thread.</remarks>
internal sealed class CommandBatch
{
    /// <summary>Enough to keep the memory system busy, few enough that what was fetched stays in the cache.</summary>
    private const int MaxCommands = 32;

    /// <summary>A longer command is timed alone, because copying its arguments takes time.</summary>
    private const int SmallBytes = 1024;

    [ThreadStatic]
    private static CommandBatch? _spare;

    private readonly ParsedCommand[] _commands = new ParsedCommand[MaxCommands];

    /// <summary>The arguments of all commands, each relative to its command's first byte.</summary>
    public ArgumentRange[] Ranges { get; } = new ArgumentRange[16 * MaxCommands];

    public static CommandBatch Rent()
    {
        var batch = _spare ?? new CommandBatch();
        _spare = null;
        return batch;
    }

    public void Return() => _spare = this;

    /// <summary>The commands that <see cref="WholeCommand"/> accepts at the start of the input; maybe none.</summary>
    public ReadOnlySpan<ParsedCommand> Read(ReadOnlySpan<byte> input, long maxBulk, CommandContext context)
    {
        var commands = _commands.AsSpan();
        var (count, used) = (0, 0);
        ReadOnlySpan<byte> lastName = default;
        CommandSpec? spec = null;
        for (; count < commands.Length && !input.IsEmpty; count++)
        {
            var ranges = Ranges.AsSpan(used);
            var length = WholeCommand.Read(input, maxBulk, ranges, out var arguments);
            if (length == 0)
            {
                break;
            }

            var name = input.Slice(ranges[0].Start, ranges[0].Length);
            if (spec is not null && name.SequenceEqual(lastName))
            {
                ref var previous = ref commands[count - 1];
                previous.SharesClock = spec.IsQuick && previous.Length <= SmallBytes && length <= SmallBytes;
            }
            else
            {
                spec = context.Commands.Find(name);
                lastName = name;
            }

            ref var command = ref commands[count];
            (command.Length, command.FirstRange, command.Count) = (length, used, arguments);
            (command.Spec, command.SharesClock, command.Slot, command.LikelySlot) = (spec, false, -1, -1);
            if (LikelyKeyOf(spec, input, ranges[..arguments]) is > 0 and var position)
            {
                var key = input.Slice(ranges[position].Start, ranges[position].Length);
                (command.LikelySlot, command.Hash) = (HashSlot.Of(key), KeyHash.Of(key));
                command.Slot = position == 1 ? command.LikelySlot : -1;
            }

            used += arguments;
            input = input[length..];
        }

        Prefetch(commands[..count], context.Store);
        return commands[..count];
    }

    /// <summary>The position of the first key if it is found without parsing the arguments, else 0.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int LikelyKeyOf(CommandSpec? spec, ReadOnlySpan<byte> input, ReadOnlySpan<ArgumentRange> arguments)
    {
        if (spec is { Keys.First: 1 } && arguments.Length > 1)
        {
            return 1;
        }

        var isScriptWithKey = spec is { Reach: CommandReach.Script }
            && arguments is [_, _, var keyCount, { Length: <= SmallBytes }, ..] && input[keyCount.Start] != '0';
        return isScriptWithKey ? 3 : 0;
    }

    /// <summary>Prefetches tables, then buckets, then entries, each stage for all commands before the next.</summary>
    private static void Prefetch(ReadOnlySpan<ParsedCommand> commands, Keyspace store)
    {
        foreach (ref readonly var command in commands)
        {
            if (command.LikelySlot >= 0)
            {
                store.PrefetchTable(command.LikelySlot);
            }
        }

        if (commands.Length <= 1)
        {
            return;
        }

        foreach (ref readonly var command in commands)
        {
            if (command.LikelySlot >= 0)
            {
                store.ExistingTable(command.LikelySlot)?.PrefetchBucket(command.Hash);
            }
        }

        foreach (ref readonly var command in commands)
        {
            if (command.LikelySlot >= 0)
            {
                store.ExistingTable(command.LikelySlot)?.PrefetchEntry(command.Hash);
            }
        }
    }
}
