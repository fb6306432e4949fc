using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Scripting.Functions;

/// <summary>FUNCTION, FCALL and FCALL_RO. All but KILL, STATS and HELP run under the slot locks.</summary>
internal sealed class FunctionCommands(BusyScripts busy, FunctionLibraries functions)
{
    private const int MaxQuoted = 128;

    public IEnumerable<CommandBinding> Bindings =>
    [
        new("fcall", Call),
        new("fcall_ro", Call),
        new("function|load", Load),
        new("function|delete", Delete),
        new("function|flush", Flush),
        new("function|list", List),
        new("function|dump", context => LibraryPayload.Write(Open(context).All, context.Reply)),
        new("function|restore", Restore),
        new("function|stats", Stats),
        new("function|kill", context => busy.Kill(context, functions: true)),
        new("function|help", HelpText.Subcommands),
    ];

    private FunctionLibraries Open(CommandContext context)
    {
        functions.Follow(context.Locks!.Join(Tables.Catalog));
        return functions;
    }

    private void Call(CommandContext context)
    {
        var libraries = Open(context);
        if (libraries.Find(context[1]) is { } function)
        {
            libraries.Engine!.Call(context, function);
        }
        else
        {
            context.Reply.Error("ERR Function not found"u8);
        }
    }

    private void Load(CommandContext context)
    {
        for (var i = 2; i < context.Count - 1; i++)
        {
            if (!context.Is(i, "REPLACE"u8))
            {
                Fail(context, $"Unknown option given: {Quote(context[i])}");
                return;
            }
        }

        var (libraries, code, replaces) = (Open(context), context[context.Count - 1].ToArray(), context.Count > 3);
        var problem = LibraryHeader.Read(code, out var name)
            ?? (!replaces && libraries.Has(name) ? $"Library '{name}' already exists" : null)
            ?? libraries.Install([code], RestorePolicy.Replace);
        if (!Fail(context, problem))
        {
            context.Reply.Bulk(name);
        }
    }

    private void Delete(CommandContext context)
    {
        var (libraries, name) = (Open(context), Encoding.Latin1.GetString(context[2]));
        Answer(context, libraries.Delete(name));
    }

    private void Flush(CommandContext context) => Answer(context,
        context.Count > 3 ? TooMany(context)
        : context.Count == 3 && !context.Is(2, "SYNC"u8) && !context.Is(2, "ASYNC"u8) ? "FUNCTION FLUSH only supports SYNC|ASYNC option"
        : Open(context).Install([], RestorePolicy.Flush));

    private void Restore(CommandContext context)
    {
        RestorePolicy? policy = context.Count == 3 || context.Is(3, "APPEND"u8) ? RestorePolicy.Append
            : context.Is(3, "REPLACE"u8) ? RestorePolicy.Replace
            : context.Is(3, "FLUSH"u8) ? RestorePolicy.Flush
            : null;
        List<byte[]> sources = [];
        Answer(context,
            context.Count > 4 ? TooMany(context)
            : policy is null ? "Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE."
            : LibraryPayload.Read(context[2], sources) ?? Open(context).Install(sources, policy.Value));
    }

    private void List(CommandContext context)
    {
        var (withCode, pattern) = (false, (byte[]?)null);
        for (var i = 2; i < context.Count; i++)
        {
            if (!withCode && context.Is(i, "WITHCODE"u8))
            {
                withCode = true;
            }
            else if (pattern is not null || !context.Is(i, "LIBRARYNAME"u8))
            {
                Fail(context, $"Unknown argument {Quote(context[i])}");
                return;
            }
            else if (++i == context.Count)
            {
                Fail(context, "library name argument was not given");
                return;
            }
            else
            {
                pattern = Lower(Encoding.Latin1.GetString(context[i]));
            }
        }

        if (!context.AcceptsPattern(pattern))
        {
            return;
        }

        var libraries = Open(context).All.Where(library => pattern is null || GlobPattern.IsMatch(pattern, Lower(library.Name))).ToList();
        context.Reply.Array(libraries.Count);
        libraries.ForEach(library => Describe(context.Reply, library, withCode));

        static byte[] Lower(string text) => Encoding.Latin1.GetBytes(text.ToLowerInvariant());
    }

    private static void Describe(RespWriter reply, Library library, bool withCode)
    {
        reply.Map(withCode ? 4 : 3);
        reply.Bulk("library_name"u8);
        reply.Bulk(library.Name);
        reply.Bulk("engine"u8);
        reply.Bulk("LUA"u8);
        reply.Bulk("functions"u8);
        reply.Array(library.Functions.Count);
        foreach (var function in library.Functions)
        {
            reply.Map(3);
            reply.Bulk("name"u8);
            reply.Bulk(function.Name);
            reply.Bulk("description"u8);
            if (function.Description is null)
            {
                reply.Null();
            }
            else
            {
                reply.Bulk(function.Description);
            }

            var flags = Array.FindAll(Shebang.Flags, known => function.Flags.HasFlag(known.Flag));
            reply.Bulk("flags"u8);
            reply.Set(flags.Length);
            Array.ForEach(flags, flag => reply.Simple(flag.Name));
        }

        if (withCode)
        {
            reply.Bulk("library_code"u8);
            reply.Bulk(library.Code);
        }
    }

    private void Stats(CommandContext context)
    {
        var reply = context.Reply;
        var script = busy.Overdue;
        if (script is { IsFunction: false })
        {
            busy.Refuse(context);
            return;
        }

        reply.Map(2);
        reply.Bulk("running_script"u8);
        if (script is { Since: > 0 and var since, Command: { } command })
        {
            var words = Array.ConvertAll(command.Ranges, range => command.Arguments[range.Start..(range.Start + range.Length)]);
            reply.Map(3);
            reply.Bulk("name"u8);
            reply.Bulk(words[1]);
            reply.Bulk("command"u8);
            reply.Array(words.Length);
            Array.ForEach(words, word => reply.Bulk(word));
            reply.Bulk("duration_ms"u8);
            reply.Integer((long)context.Member.Time.GetElapsedTime(since).TotalMilliseconds);
        }
        else
        {
            reply.Null();
        }

        var totals = functions.Totals();
        reply.Bulk("engines"u8);
        reply.Map(1);
        reply.Bulk("LUA"u8);
        reply.Map(2);
        reply.Bulk("libraries_count"u8);
        reply.Integer(totals.Libraries);
        reply.Bulk("functions_count"u8);
        reply.Integer(totals.Functions);
    }

    private static string TooMany(CommandContext context) =>
        $"unknown subcommand or wrong number of arguments for '{Quote(context[1])}'. Try FUNCTION HELP.";

    private static string Quote(ReadOnlySpan<byte> word) => Encoding.Latin1.GetString(word[..Math.Min(word.Length, MaxQuoted)]);

    private static void Answer(CommandContext context, string? problem)
    {
        if (!Fail(context, problem))
        {
            context.Reply.Ok();
        }
    }

    /// <summary>Replies with the problem, if any, as Latin-1: each character is one byte of client text.</summary>
    private static bool Fail(CommandContext context, string? problem)
    {
        if (problem is not null)
        {
            context.Reply.Error(Encoding.Latin1.GetBytes($"ERR {problem}"));
        }

        return problem is not null;
    }
}
