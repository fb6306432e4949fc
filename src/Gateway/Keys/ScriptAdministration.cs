using System.Text;
using Trefoil.Client;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>SCRIPT and FUNCTION: each primary has its own scripts and libraries, and the client gets one answer.</summary>
internal static class ScriptAdministration
{
    public static async Task<byte[]> AskAsync(
        ClusterClient cluster, string name, RespCommand command, CancellationToken cancellation)
    {
        if (name is "script|kill" or "function|kill" or "function|stats")
        {
            // Refreshing a known map would wait for the very script that this is about.
            return Merge(name, cluster.Map.Nodes.Count == 0 && !await cluster.RefreshAsync(cancellation)
                ? [ClientErrors.NoOwner(0)]
                : await Task.WhenAll(
                    cluster.Map.Nodes.Select(node => cluster.ForwardAloneToAsync(node, command, cancellation))));
        }

        command = new([.. command.Arguments]) { IsRepeatable = name is "script|load" or "script|exists" or "function|list" };
        var replies = await cluster.ForwardOnceToAllAsync(command, cancellation);
        var (merged, applied) = (Merge(name, replies), replies.Count(reply => !IsError(reply)));
        var changesLibraries = name is "function|load" or "function|delete" or "function|flush" or "function|restore";
        return changesLibraries && IsError(merged) && applied > 0
            ? [.. merged[..^2], .. Encoding.ASCII.GetBytes($" (applied on {applied} of {replies.Length} primaries)\r\n")]
            : merged;
    }

    private static byte[] Merge(string name, byte[][] replies)
    {
        var (errors, answers) = (Array.FindAll(replies, IsError), Array.FindAll(replies, reply => !IsError(reply)));
        return name switch
        {
            "script|kill" or "function|kill" => answers.FirstOrDefault() ?? ErrorBesides("-NOTBUSY") ?? errors[0],
            "function|delete" => ErrorBesides("-ERR Library not found") ?? answers.FirstOrDefault() ?? errors[0],
            "function|stats" => Array.Find(answers, IsRunning) ?? errors.FirstOrDefault() ?? answers[0],
            _ when errors.Length > 0 => errors[0],
            "script|exists" => CachedEverywhere(answers),
            "function|list" => LoadedEverywhere(answers),
            _ => answers[0],
        };

        byte[]? ErrorBesides(string harmless) => Array.Find(
            errors, error => !$"-{RespReply.Parse(error).Text}".StartsWith(harmless, StringComparison.Ordinal));
    }

    private static bool IsError(byte[] reply) => reply[0] == (byte)'-';

    private static bool IsRunning(byte[] stats) => Field(RespReply.Parse(stats), "running_script")?.Items is not null;

    private static RespReply? Field(RespReply map, string name) =>
        map.Items?.Chunk(2).FirstOrDefault(pair => pair[0].Text == name)?[^1];

    private static byte[] CachedEverywhere(byte[][] replies)
    {
        var flags = Array.ConvertAll(replies, reply => RespReply.Parse(reply).Items!);
        using var merged = new RespWriter();
        merged.Array(flags[0].Count);
        for (var i = 0; i < flags[0].Count; i++)
        {
            merged.Integer(flags.Min(ofNode => ofNode[i].Integer));
        }

        return merged.Written.ToArray();
    }

    /// <summary>The first primary's entries for the libraries that all have, so that a client loads the others.</summary>
    private static byte[] LoadedEverywhere(byte[][] replies)
    {
        var names = Array.ConvertAll(replies, reply => RespReply.Parse(reply).Items!
            .Select(library => Field(library, "library_name")?.Text).ToList());
        using var merged = new RespWriter();
        var (scanner, count) = (new ReplyScanner(), 0);
        var rest = replies[0].AsSpan(replies[0].AsSpan().IndexOf((byte)'\n') + 1);
        foreach (var name in names[0])
        {
            if (scanner.TryFind(rest, out var length) && Array.TrueForAll(names, ofNode => ofNode.Contains(name)))
            {
                merged.Raw(rest[..length]);
                count++;
            }

            rest = rest[length..];
        }

        merged.ArrayAt(0, count);
        return merged.Written.ToArray();
    }
}
