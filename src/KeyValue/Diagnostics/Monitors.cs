using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Output;

namespace Trefoil.KeyValue.Diagnostics;

/// <summary>The MONITOR clients, which receive every non-administrative command that ran. Thread-safe.</summary>
internal sealed class Monitors
{
    private readonly Lock _lock = new();
    private Connection[] _all = [];

    /// <summary>Without monitors, this check is the only cost per command.</summary>
    public bool Any => Volatile.Read(ref _all).Length > 0;

    public void Add(Connection client)
    {
        lock (_lock)
        {
            _all = [.. _all, client];
            client.IsMonitor = true;
        }
    }

    public void Remove(Connection client)
    {
        if (!client.IsMonitor)
        {
            return;
        }

        lock (_lock)
        {
            _all = [.. _all.Where(other => other != client)];
            client.IsMonitor = false;
        }
    }

    /// <summary>Sends an executed command to the monitors. Its arguments are in the context. If the context has other
    /// arguments by now, <paramref name="name"/> is its name as sent; otherwise it is empty.</summary>
    public void Feed(CommandContext context, CommandSpec spec, ReadOnlySpan<byte> name = default)
    {
        if (!spec.Has(CommandFlags.Admin | CommandFlags.SkipMonitor) || spec.Name == "exec")
        {
            Show(context, spec, name);
        }
    }

    /// <summary>Like <see cref="Feed"/>, but ignores the flags. A script is shown before its commands.</summary>
    public void Show(CommandContext context, CommandSpec spec, ReadOnlySpan<byte> name = default)
    {
        var micros = context.Member.NowMicros;
        var line = new StringBuilder();
        line.Append(CultureInfo.InvariantCulture, $"+{micros / 1_000_000}.{micros % 1_000_000:d6} [{context.Client.Database} {context.Client.Address}]");
        if (!name.IsEmpty)
        {
            Append(line, name);
        }
        else
        {
            for (var i = 0; i < context.Count; i++)
            {
                Append(line, SlowArguments.IsSecret(context, spec, i) ? "(redacted)"u8 : context[i]);
            }
        }

        var message = new SharedMessage(Encoding.Latin1.GetBytes(line.Append("\r\n").ToString()));
        foreach (var monitor in Volatile.Read(ref _all))
        {
            // A monitor that has sent QUIT gets no more lines.
            if (!monitor.CloseAfterReply)
            {
                monitor.Deliver(message);
            }
        }
    }

    /// <summary>Quotes like Redis' sdscatrepr.</summary>
    private static void Append(StringBuilder line, ReadOnlySpan<byte> argument)
    {
        line.Append(" \"");
        foreach (var b in argument)
        {
            _ = b switch
            {
                (byte)'\\' or (byte)'"' => line.Append('\\').Append((char)b),
                (byte)'\n' => line.Append("\\n"),
                (byte)'\r' => line.Append("\\r"),
                (byte)'\t' => line.Append("\\t"),
                (byte)'\a' => line.Append("\\a"),
                (byte)'\b' => line.Append("\\b"),
                >= (byte)' ' and <= (byte)'~' => line.Append((char)b),
                _ => line.Append(CultureInfo.InvariantCulture, $"\\x{b:x2}"),
            };
        }

        line.Append('"');
    }
}
