using System.Text;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys;

internal enum ReplyFormat
{
    /// <summary>Typed, numbered and escaped, for people.</summary>
    Table,

    /// <summary>The bytes as they are, one value per line.</summary>
    Raw,

    /// <summary>One JSON value per reply and line.</summary>
    Json,
}

/// <summary>Writes replies to stdout, and everything else to stderr.</summary>
internal sealed class ReplyPrinter(ReplyFormat format, Stream output, TextWriter error)
{
    public void Print(RespCommand command, RespReply reply)
    {
        if (format == ReplyFormat.Raw && reply.IsError)
        {
            Note(reply.Text!);
            return;
        }

        output.Write(format switch
        {
            ReplyFormat.Table => Encoding.UTF8.GetBytes(ReplyText.Of(command, reply) + "\n"),
            ReplyFormat.Json => [.. ReplyJson.Of(reply), (byte)'\n'],
            _ => Raw(reply),
        });
    }

    /// <summary>Writes text that is already safe for a terminal.</summary>
    public void Write(string text) => output.Write(Encoding.UTF8.GetBytes(text));

    public void Note(string line) => error.WriteLine(Screen.Safe(line));

    /// <summary>Prints a note meant only for human readers.</summary>
    public void Hint(string line)
    {
        if (format == ReplyFormat.Table)
        {
            Note(line);
        }
    }

    private static byte[] Raw(RespReply reply)
    {
        using var bytes = new MemoryStream();
        Add(reply);
        return bytes.ToArray();

        void Add(RespReply part)
        {
            foreach (var item in part.Items ?? [])
            {
                Add(item);
            }

            if (part.Items is null or [])
            {
                bytes.Write(part.Bytes.GetValueOrDefault().Span);
                bytes.WriteByte((byte)'\n');
            }
        }
    }
}
