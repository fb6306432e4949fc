using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Diagnostics;

/// <summary>The clients that said MONITOR, and what they are told: every command that ran, except administration. Thread-safe.</summary>
internal sealed class Monitors
{
    private readonly Lock _lock = new();
    private Connection[] _all = [];

    /// <summary>Whether there is one: the only thing a command pays for.</summary>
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

    /// <summary>Tells them about a command that ran; its arguments are still in the context.</summary>
    /// <param name="context">The command's.</param>
    /// <param name="spec">What it was.</param>
    /// <param name="name">Its name as it was sent, if the context has other arguments by now; else empty.</param>
    public void Feed(CommandContext context, CommandSpec spec, ReadOnlySpan<byte> name = default)
    {
        if (!spec.Has(CommandFlags.Admin | CommandFlags.SkipMonitor) || spec.Name == "exec")
        {
            Show(context, spec, name);
        }
    }

    /// <summary>As <see cref="Feed"/>, whatever the command's flags: a script is shown before its commands.</summary>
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

        var bytes = Encoding.Latin1.GetBytes(line.Append("\r\n").ToString());
        foreach (var monitor in Volatile.Read(ref _all))
        {
            // One that has said QUIT hears no more.
            if (!monitor.CloseAfterReply)
            {
                monitor.Deliver(bytes);
            }
        }
    }

    /// <summary>Quoted as Redis' sdscatrepr does it.</summary>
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
