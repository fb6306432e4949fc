using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.KeyValue.Handlers.Data;
using Trefoil.KeyValue.Scripting;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>The DEBUG subcommands that test suites and redis-cli use, except those that crash a server.</summary>
internal static class DebugCommands
{
    private const double MaxSleepSeconds = 3600;

    private static readonly (string, string)[] Help =
    [
        ("DIGEST", "Returns a hash of all keys and values."),
        ("DIGEST-VALUE <key> [<key> ...]", "Returns a hash of each key's value."),
        ("ERROR <string>", "Answers with this error."),
        ("HELP", "Lists the subcommands of DEBUG."),
        ("LOADAOF", "Replaces the keys by the last snapshot and the WAL after it, as a restart would."),
        ("LOG <message>", "Writes a line to the node's log."),
        ("OBJECT <key>", "Describes how a key is stored."),
        ("PAUSE-CRON (0|1)", "Resumes or pauses expiry, eviction and client timeouts in the background."),
        ("PROTOCOL (STRING|INTEGER|DOUBLE|BIGNUM|NULL|ARRAY|SET|MAP|ATTRIB|PUSH|VERBATIM|TRUE|FALSE)",
            "Answers with a sample of a RESP type."),
        ("QUICKLIST-PACKED-THRESHOLD <size>", "Accepted without effect: lists have one form here."),
        ("RELOAD", "Takes a snapshot and replaces the keys by it."),
        ("SET-ACTIVE-EXPIRE (0|1)", "Turns the background removal of expired keys off or on."),
        ("SET-DISABLE-DENY-SCRIPTS (0|1)", "Forbids or allows DEBUG in scripts."),
        ("SLEEP <seconds>", "Blocks all commands for a time, which may be a fraction."),
    ];

    public static void Run(CommandContext context)
    {
        if (!context.Server.Settings.EnablesDebug)
        {
            context.Reply.Error("ERR DEBUG command not allowed. If the enable-debug-command option is set to \"local\", "
                + "you can run it from a local connection, otherwise you need to set this option in the configuration "
                + "file, and then restart the server.");
        }
        else if (context.Is(1, "RELOAD"u8) || context.Is(1, "LOADAOF"u8))
        {
            DebugReload.Run(context, fromLog: context.Is(1, "LOADAOF"u8));
        }
        else if (Unserved.DebugReason(Encoding.Latin1.GetString(context[1])) is { } reason)
        {
            context.Reply.Error([.. "ERR DEBUG "u8, .. context[1],
                .. Encoding.ASCII.GetBytes($" is not supported: {reason}")]);
        }
        else if (context.Count == 3 && !context.Is(1, "DIGEST-VALUE"u8) ? !TryWithArgument(context) : !TryOther(context))
        {
            context.UnknownSubcommand();
        }
    }

    private static bool TryWithArgument(CommandContext context)
    {
        if (context.Is(1, "SLEEP"u8))
        {
            Sleep(context);
        }
        else if (context.Is(1, "OBJECT"u8))
        {
            Object(context);
        }
        else if (context.Is(1, "ERROR"u8))
        {
            context.Reply.Error(context[2]);
        }
        else if (context.Is(1, "PROTOCOL"u8))
        {
            DebugProtocol.Reply(context);
        }
        else if (context.Is(1, "SET-ACTIVE-EXPIRE"u8))
        {
            context.Server.ExpiresActively = !context[2].SequenceEqual("0"u8);
            context.Reply.Ok();
        }
        else if (context.Is(1, "PAUSE-CRON"u8))
        {
            context.Server.PausesHousekeeping = !context[2].SequenceEqual("0"u8);
            context.Reply.Ok();
        }
        else if (context.Is(1, "LOG"u8))
        {
            var message = context[2][..Math.Min(context[2].Length, ScriptLog.MaxLineBytes)];
            context.Server.Scripts.Log.Write(ScriptLog.Notice, $"DEBUG LOG: {Encoding.UTF8.GetString(message)}");
            context.Reply.Ok();
        }
        else if (context.Is(1, "SET-DISABLE-DENY-SCRIPTS"u8))
        {
            context.Server.Scripts.AllowsDebug = !context[2].SequenceEqual("0"u8);
            context.Reply.Ok();
        }
        else if (context.Is(1, "QUICKLIST-PACKED-THRESHOLD"u8))
        {
            context.Reply.Ok();
        }
        else
        {
            return false;
        }

        return true;
    }

    private static bool TryOther(CommandContext context)
    {
        if (context.Is(1, "DIGEST-VALUE"u8))
        {
            context.Reply.Array(context.Count - 2);
            for (var i = 2; i < context.Count; i++)
            {
                context.Reply.Simple(Locked(context, context[i], context.NowMs, entry =>
                    entry.Exists ? KeyDigest.OfValue(entry, context.NowMs).ToString() : new KeyDigest().ToString()));
            }
        }
        else if (context.Is(1, "DIGEST"u8) && context.Count == 2)
        {
            context.Reply.Simple(KeyDigest.OfAll(context.Store, context.NowMs).ToString());
        }
        else if (context.Is(1, "HELP"u8) && context.Count == 2)
        {
            HelpText.Write(context, "debug", Help);
        }
        else
        {
            return false;
        }

        return true;
    }

    /// <summary>Blocks the I/O thread on purpose, as in Redis.</summary>
    private static void Sleep(CommandContext context)
    {
        // As with strtod, text that is not a number counts as 0.
        _ = double.TryParse(context[2], NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds);
        if (seconds > 0)
        {
            using var never = new ManualResetEventSlim();
            never.Wait(TimeSpan.FromSeconds(Math.Min(seconds, MaxSleepSeconds)));
        }

        context.Reply.Ok();
    }

    /// <summary>As in Redis, it also shows a key that has expired and is still stored.</summary>
    private static void Object(CommandContext context)
    {
        var clock = context.Store.Clock;
        var text = Locked(context, context[2], long.MinValue, entry =>
        {
            if (!entry.Exists)
            {
                return null;
            }

            using var writer = new RdbWriter();
            ValueCodec.WriteBody(writer, entry);
            var encoding = Encoding.ASCII.GetString(ObjectCommands.EncodingOf(entry));
            var idle = clock.CountsAccesses ? 0 : clock.IdleSeconds(entry.Clock);
            return string.Create(
                CultureInfo.InvariantCulture,
                $"Value at:0x0 refcount:1 encoding:{encoding} serializedlength:{writer.Written.Length} lru:{entry.Clock} lru_seconds_idle:{idle}");
        });
        if (text is null)
        {
            context.Reply.Error(DataErrors.NoSuchKey);
        }
        else
        {
            context.Reply.Simple(text);
        }
    }

    /// <summary>Locks the slot, since DEBUG declares no keys, and reads a key without recording an access.</summary>
    private static T Locked<T>(CommandContext context, ReadOnlySpan<byte> key, long nowMs, Func<KeyEntry, T> read)
    {
        var table = context.Store.Table(context.Store.SlotOf(context.Client.Database, key));
        lock (table)
        {
            return read(table.Look(key, nowMs));
        }
    }
}
