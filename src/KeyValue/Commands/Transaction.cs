using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Commands;

/// <summary>What a client has queued since MULTI.</summary>
internal sealed class Transaction
{
    private const int BytesPerCommand = 64;
    private const int BytesPerArgument = 16;
    private readonly List<QueuedCommand> _commands = [];

    public IReadOnlyList<QueuedCommand> Commands => _commands;

    /// <summary>A command could not be queued: EXEC will answer EXECABORT.</summary>
    public bool IsAborted { get; set; }

    public bool Writes { get; private set; }

    /// <summary>Whether any of the commands may need more memory.</summary>
    public bool Grows { get; private set; }

    /// <summary>Whether any of the commands runs a script or uses the function libraries.</summary>
    public bool HasScripts { get; private set; }

    /// <summary>A command was routed in standalone mode, so its keys need not share a slot.</summary>
    public bool IsStandalone { get; set; }

    public long Bytes { get; private set; }

    /// <summary>The database of the last queued SELECT; null if there is none.</summary>
    public int? Selected { get; private set; }

    public void Add(QueuedCommand command)
    {
        if (command.Spec.Name == "select"
            && RespNumber.TryParse(new CommandArguments(command.Arguments, command.Ranges)[1], out var database))
        {
            Selected = (int)database;
        }

        _commands.Add(command);
        HasScripts |= command.Spec.Reach >= CommandReach.Catalog;
        Grows |= command.Spec.Has(CommandFlags.DenyOom);
        Writes |= command.Spec.Has(CommandFlags.Write);
        Bytes += command.Arguments.Length + BytesPerCommand + (BytesPerArgument * (long)command.Ranges.Length);
    }
}

/// <summary>A command queued for EXEC. It owns a copy of its arguments, which were views into the receive buffer.
/// <c>Ranges</c> locates each one in <c>Arguments</c>. <c>Slot</c> may be <c>Router.Keyless</c>.</summary>
internal sealed record QueuedCommand(CommandSpec Spec, int Slot, byte[] Arguments, ArgumentRange[] Ranges);

/// <summary>An EXEC in progress, which may have to wait for consensus between two commands. <paramref name="slot"/> is
/// the slot of all its keys, or <c>Router.Keyless</c>.</summary>
internal sealed class TransactionRun(Transaction transaction, int slot)
{
    public IReadOnlyList<QueuedCommand> Commands => transaction.Commands;

    public bool Writes => transaction.Writes;

    public bool IsStandalone => transaction.IsStandalone;

    public int Slot => slot;

    /// <summary>The size of its queued commands.</summary>
    public long Bytes => transaction.Bytes;

    /// <summary>The size of all keys when it began.</summary>
    public long StoreBytesBefore { get; init; }

    /// <summary>It runs under <see cref="Engine.Store.SlotLocks"/>: in standalone mode, or because it has scripts.</summary>
    public bool IsSpanning { get; init; }

    public int Next { get; set; }

    /// <summary>One of its replies was beyond the <see cref="ReplyLimit"/>.</summary>
    public bool HasRefusedReply { get; set; }

    /// <summary>What it has published, unless it is spanning: no lock is held until its last write.</summary>
    public List<(Action Deliver, int Length)> Messages { get; } = [];

    public bool IsDone => Next == Commands.Count;
}
