using System.Text;
using Trefoil.Client;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Connections;

/// <summary>The words of a typed command.</summary>
internal static class CommandWords
{
    public const string Unbalanced = "a quote is not closed, or is not followed by a space.";

    /// <summary>Splits by the quoting rules of redis-cli and inline commands; null for invalid quoting.</summary>
    public static RespCommand? Split(ReadOnlySpan<byte> line)
    {
        var parser = new CommandParser();
        var status = parser.Read([(byte)' ', .. line, (byte)'\n'], out _); // The space keeps "*1" from being RESP.
        return status is not (ParseStatus.Command or ParseStatus.Nothing) ? null : new RespCommand([
            .. parser.Ranges.Take(parser.Count)
                .Select(word => new ReadOnlyMemory<byte>(parser.Line, word.Start, word.Length))]);
    }

    /// <summary>The word at an index, in lower case; empty if the index is out of range.</summary>
    public static string Word(this RespCommand command, int index) =>
        index < command.Arguments.Count ? Encoding.UTF8.GetString(command.Arguments[index].Span).ToLowerInvariant() : "";
}
