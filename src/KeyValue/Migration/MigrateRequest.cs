using System.Diagnostics.CodeAnalysis;
using System.Text;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Migration;

/// <summary>The arguments of MIGRATE.</summary>
/// <param name="Host">The target's name or address.</param>
/// <param name="Port">The target's port, as the client sent it.</param>
/// <param name="Database">Selected on the target before any key is restored.</param>
/// <param name="Timeout">The timeout for each step: connecting, sending 64 KiB, awaiting a reply.</param>
/// <param name="Copy">Whether to keep the local keys.</param>
/// <param name="Replace">Whether to overwrite existing keys on the target.</param>
/// <param name="Authentication">Arguments of the AUTH to send first; empty for no AUTH.</param>
internal sealed record MigrateRequest(
    string Host, string Port, long Database, TimeSpan Timeout, bool Copy, bool Replace, IReadOnlyList<byte[]> Authentication)
{
    private const int KeyArgument = 3;
    private const int FirstOption = 6;
    private const int DefaultTimeoutMs = 1000;

    /// <summary>Reads the arguments in Redis' order; false with the error written.</summary>
    public static bool TryParse(CommandContext context, [NotNullWhen(true)] out MigrateRequest? request)
    {
        request = null;
        bool copy = false, replace = false;
        byte[][] authentication = [];
        for (var i = FirstOption; i < context.Count; i++)
        {
            var left = context.Count - 1 - i;
            if (context.Is(i, "COPY"u8))
            {
                copy = true;
            }
            else if (context.Is(i, "REPLACE"u8))
            {
                replace = true;
            }
            else if (context.Is(i, "AUTH"u8) && left >= 1)
            {
                authentication = [context[++i].ToArray()];
            }
            else if (context.Is(i, "AUTH2"u8) && left >= 2)
            {
                authentication = [context[++i].ToArray(), context[++i].ToArray()];
            }
            else if (context.Is(i, "KEYS"u8))
            {
                if (!context[KeyArgument].IsEmpty)
                {
                    context.Reply.Error("ERR When using MIGRATE KEYS option, the key argument must be set to the empty string"u8);
                    return false;
                }

                break;
            }
            else
            {
                context.SyntaxError();
                return false;
            }
        }

        if (!context.TryInteger(5, out var timeoutMs) || !context.TryInteger(4, out var database))
        {
            return false;
        }

        var timeout = TimeSpan.FromMilliseconds(timeoutMs <= 0 ? DefaultTimeoutMs : Math.Min(timeoutMs, int.MaxValue));
        request = new MigrateRequest(
            Encoding.UTF8.GetString(context[1]), Encoding.UTF8.GetString(context[2]), database, timeout, copy, replace, authentication);
        return true;
    }
}
