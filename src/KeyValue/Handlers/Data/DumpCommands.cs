using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>DUMP, RESTORE and RESTORE-ASKING: a value as bytes, exchanged with Redis and Valkey.</summary>
internal static class DumpCommands
{
    private const int FirstOption = 4;

    public static void Dump(CommandContext context)
    {
        var entry = context.Read();
        if (!entry.Exists)
        {
            context.Reply.Null();
            return;
        }

        using var writer = new RdbWriter();
        ValueCodec.WritePayload(writer, entry);
        context.Reply.Bulk(writer.Written);
    }

    /// <summary>Checks in Redis' order, as each has its own error. RESTORE-ASKING differs only in routing.</summary>
    public static void Restore(CommandContext context)
    {
        if (!TryOptions(context, out var replace, out var absolute, out var use))
        {
            return;
        }

        var table = context.Table();
        if (!replace && context.Find().Exists)
        {
            context.Reply.Error(DataErrors.BusyKey);
            return;
        }

        if (!context.TryInteger(2, out var ttl))
        {
            return;
        }

        if (ttl < 0)
        {
            context.Reply.Error("ERR Invalid TTL value, must be >= 0"u8);
            return;
        }

        if (!DumpPayload.TryOpen(context[3], out var value))
        {
            context.Reply.Error("ERR DUMP payload version or checksum are wrong"u8);
            return;
        }

        // An overflowing TTL wraps, as in Redis, and so counts as expired.
        var expireAtMs = ttl == 0 ? Entry.NoExpiry
            : Math.Min(unchecked(absolute ? ttl : ttl + context.NowMs), Entry.NoExpiry - 1);
        var dialect = DumpPayload.DialectOf(context[3]);
        if (ReadValue(context, value, dialect, expireAtMs) is not { } entry)
        {
            return;
        }

        if (context.HasPassed(expireAtMs))
        {
            Garbage.Retire(entry);
            context.Delete(1);
        }
        else
        {
            // A WAL record has no RDB version, so a Redis-only encoding is logged in Trefoil's own.
            using var own = RdbVersion.IsOwn(value[0], dialect) ? null : new RdbWriter();
            if (own is not null)
            {
                own.Byte(ValueCodec.TypeOf(new KeyEntry(entry)));
                ValueCodec.WriteBody(own, new KeyEntry(entry));
            }

            table.NotifyIfReplaced(context[1], context.NowMs);
            table.Restore(entry, own is null ? value : own.Written);
            context.Notify(KeyEvents.Generic, "restore"u8, context[1]);
            if (use.ClockOf(context.Store.Clock) is { } clock)
            {
                table.SetClock(context[1], clock);
            }
        }

        context.Reply.Ok();
    }

    /// <summary>Null after an error reply.</summary>
    private static Entry? ReadValue(CommandContext context, ReadOnlySpan<byte> value, RdbDialect dialect, long expireAtMs)
    {
        var reader = new RdbReader(value) { Dialect = dialect };
        if (RdbWalker.BeginPayload(ref reader, out var type) is { } foreign && reader.Failure is null)
        {
            context.Reply.Error($"ERR Key {RefusedKeys.Quote(context[1])} is not restored: Trefoil has no {foreign}");
            return null;
        }

        if (ValueCodec.ReadRest(ref reader, type, context[1], expireAtMs, needsRoom: true, context.Store.Packing)
            is not { } entry)
        {
            context.Reply.Error("ERR Bad data format"u8);
            return null;
        }

        if (reader.LeftOut is { } leftOut)
        {
            context.Member.Warn($"RESTORE {RefusedKeys.Quote(context[1])}: {leftOut}");
        }

        return entry;
    }

    private static bool TryOptions(CommandContext context, out bool replace, out bool absolute, out LastUse use)
    {
        (replace, absolute, use) = (false, false, default);
        for (var i = FirstOption; i < context.Count; i++)
        {
            var hasNext = i + 1 < context.Count;
            if (context.Is(i, "REPLACE"u8))
            {
                replace = true;
            }
            else if (context.Is(i, "ABSTTL"u8))
            {
                absolute = true;
            }
            else if (context.Is(i, "IDLETIME"u8) && hasNext && use.Frequency is null)
            {
                if (!TryInRange(context, ++i, long.MaxValue, "ERR Invalid IDLETIME value, must be >= 0"u8, out var seconds))
                {
                    return false;
                }

                use = use with { IdleSeconds = seconds };
            }
            else if (context.Is(i, "FREQ"u8) && hasNext && use.IdleSeconds is null)
            {
                if (!TryInRange(context, ++i, 255, "ERR Invalid FREQ value, must be >= 0 and <= 255"u8, out var counter))
                {
                    return false;
                }

                use = use with { Frequency = (int)counter };
            }
            else
            {
                context.SyntaxError();
                return false;
            }
        }

        return true;
    }

    private static bool TryInRange(CommandContext context, int index, long highest, ReadOnlySpan<byte> error, out long value)
    {
        if (!context.TryInteger(index, out value))
        {
            return false;
        }

        if (value >= 0 && value <= highest)
        {
            return true;
        }

        context.Reply.Error(error);
        return false;
    }

    /// <summary>RESTORE's IDLETIME and FREQ: the value's access statistics at its source.</summary>
    private readonly record struct LastUse(long? IdleSeconds, int? Frequency)
    {
        /// <summary>The key's access clock, or null if RESTORE did not give the statistic tracked here.</summary>
        public uint? ClockOf(AccessClock clock) => clock.CountsAccesses
            ? Frequency is { } counter ? clock.WithFrequency(counter) : null
            : IdleSeconds is { } seconds ? clock.IdleSince(seconds) : null;
    }
}
