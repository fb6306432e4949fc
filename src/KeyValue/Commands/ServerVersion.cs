using Trefoil.Sharding;

namespace Trefoil.KeyValue.Commands;

/// <summary>The versions reported to clients besides <see cref="CommandTable.RedisVersion"/>, and LOLWUT.</summary>
internal static class ServerVersion
{
    /// <summary>The Valkey version whose commands and replies this server implements.</summary>
    public const string Valkey = "9.1.0";

    public const string Name = "trefoil";

    private const int Columns = 49;
    private const int Rows = 22;

    /// <summary>Every VERSION draws the same knot.</summary>
    public static void Lolwut(CommandContext context)
    {
        if (context.Count >= 3 && context.Is(1, "VERSION"u8) && !context.TryInteger(2, out _))
        {
            return;
        }

        var rows = Enumerable.Range(0, Rows).Select(_ => new string(' ', Columns).ToCharArray()).ToArray();
        for (var t = 0.0; t < Math.Tau; t += 0.005)
        {
            var (x, y) = (Math.Sin(t) + (2 * Math.Sin(2 * t)), Math.Cos(t) - (2 * Math.Cos(2 * t)));
            rows[(int)((y + 3.2) * 4)][(int)((x + 3) * 8)] = Math.Sin(3 * t) < 0 ? '#' : '.';
        }

        context.Reply.Verbatim("txt", string.Concat(rows.Select(row => new string(row).TrimEnd() + "\n"))
            + $"Trefoil {Build.Version}, for clients of Redis ver. {CommandTable.RedisVersion} and Valkey ver. {Valkey}\n");
    }
}
