using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Scripting.Lua;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Scripting;

/// <summary>The table that scripts know as <c>redis</c> and <c>server</c>.</summary>
internal sealed class ServerApi(ScriptHost host)
{
    private const int ReplicateAll = 3;

    /// <summary>A reply of this size is checked against the memory limit before it is converted.</summary>
    private const int LargeReplyBytes = 64 << 10;

    /// <summary>The instructions that one command counts as towards the next clock check.</summary>
    private const int StepsPerCall = 100;

    private readonly ScriptRun _run = host.Run;
    private readonly CallArguments _arguments = new();

    /// <summary>Adds the members that a loading library may also use to the table on top of the stack.</summary>
    public static void AddCommon(LuaStack stack, ScriptLog log)
    {
        stack.SetFunction("log"u8, s => Log(s, log));
        SetNumbers(stack, "LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING");
        SetVersion(stack, "REDIS_VERSION"u8, CommandTable.RedisVersion);
        SetVersion(stack, "VALKEY_VERSION"u8, ServerVersion.Valkey);
        stack.PushString(ServerVersion.Name);
        stack.SetField(-2, "SERVER_NAME"u8);
    }

    private static void SetVersion(LuaStack stack, ReadOnlySpan<byte> name, string text)
    {
        var version = Version.Parse(text);
        stack.PushString(text);
        stack.SetField(-2, name);
        stack.PushNumber((version.Major << 16) | (version.Minor << 8) | version.Build);
        stack.SetField(-2, [.. name, .. "_NUM"u8]);
    }

    /// <summary>Pushes the read-only table.</summary>
    public void Push(LuaStack stack, bool isForFunctions)
    {
        stack.NewTable();
        AddCommon(stack, host.Log);
        stack.SetFunction("call"u8, s => Call(s, raises: true));
        stack.SetFunction("pcall"u8, s => Call(s, raises: false));
        stack.SetFunction("acl_check_cmd"u8, CheckCommand);
        stack.SetFunction("setresp"u8, SetProtocol);
        stack.SetFunction("set_repl"u8, SetReplication);
        stack.SetFunction("error_reply"u8, ErrorReply);
        stack.SetFunction("status_reply"u8, StatusReply);
        stack.SetFunction("sha1hex"u8, Sha1);
        SetNumbers(stack, "REPL_NONE", "REPL_AOF", "REPL_REPLICA", "REPL_ALL");
        stack.GetField(-1, "REPL_REPLICA"u8);
        stack.SetField(-2, "REPL_SLAVE"u8);
        if (!isForFunctions)
        {
            // Effects are always replicated. The other two behave as they do outside a debugging session.
            stack.SetFunction("replicate_commands"u8, static s => Return(s, true));
            stack.SetFunction("breakpoint"u8, static s => Return(s, false));
            stack.SetFunction("debug"u8, static _ => 0);
        }

        stack.MakeReadOnly();
    }

    /// <summary>Constants that count from 0.</summary>
    private static void SetNumbers(LuaStack stack, params ReadOnlySpan<string> names)
    {
        for (var i = 0; i < names.Length; i++)
        {
            stack.PushNumber(i);
            stack.SetField(-2, Encoding.ASCII.GetBytes(names[i]));
        }
    }

    private static int Return(LuaStack stack, bool value)
    {
        stack.PushBoolean(value);
        return 1;
    }

    private static int Log(LuaStack stack, ScriptLog log)
    {
        if (stack.Top < 2)
        {
            return ScriptErrors.Raise(stack, "ERR server.log() requires two arguments or more."u8);
        }

        if (!stack.TryNumber(1, out var level))
        {
            return ScriptErrors.Raise(stack, "ERR First argument must be a number (log level)."u8);
        }

        if (level is not (> -1 and < ScriptLog.Warning + 1))
        {
            return ScriptErrors.Raise(stack, "ERR Invalid log level."u8);
        }

        var line = new List<byte>();
        for (var i = 2; i <= stack.Top && line.Count < ScriptLog.MaxLineBytes; i++)
        {
            var text = stack.ToBytes(i);
            line.AddRange(text[..Math.Min(text.Length, ScriptLog.MaxLineBytes - line.Count)]);
            line.Add((byte)' ');
        }

        log.Write((int)level, Encoding.UTF8.GetString([.. line]).TrimEnd());
        return 0;
    }

    private static bool IsOneString(LuaStack stack)
    {
        if (stack.Top == 1 && stack.TypeOf(1) == LuaType.String)
        {
            return true;
        }

        ScriptErrors.Push(stack, "ERR wrong number or type of arguments"u8);
        return false;
    }

    /// <summary>The first word is the error code; a single word gets ERR.</summary>
    private static int ErrorReply(LuaStack stack)
    {
        if (IsOneString(stack))
        {
            var text = ScriptErrors.Line(stack.ToBytes(1));
            text = (text is [(byte)'-', ..] ? text[1..] : text).TrimEnd("\r\n"u8);
            ScriptErrors.Push(stack, text.Contains((byte)' ') ? text : [.. "ERR "u8, .. text]);
        }

        return 1;
    }

    private static int StatusReply(LuaStack stack)
    {
        if (IsOneString(stack))
        {
            ReplyToLua.Wrap(stack, "ok"u8);
        }

        return 1;
    }

    private static int Sha1(LuaStack stack)
    {
        if (stack.Top != 1)
        {
            return ScriptErrors.Raise(stack, "ERR wrong number of arguments"u8);
        }

        Span<byte> sha = stackalloc byte[ScriptCache.ShaLength];
        stack.State.Step(stack.ToBytes(1).Length / 8);
        ScriptCache.WriteSha(stack.ToBytes(1), sha);
        stack.PushString(sha);
        return 1;
    }

    private int Call(LuaStack stack, bool raises)
    {
        var inner = Running().Inner;
        stack.State.Step(StepsPerCall);
        if (_arguments.Read(stack, inner) is { IsEmpty: false } problem)
        {
            ScriptErrors.Push(stack, problem);
            return raises ? LuaStack.Raise : 1;
        }

        try
        {
            _run.Call();
        }
        catch (ReplyTooLongException)
        {
            throw LuaException.OutOfMemory();
        }

        _arguments.Release(inner);
        var reply = inner.Reply.Written;
        if (reply.Length > LargeReplyBytes)
        {
            stack.State.Reserve(reply.Length);
        }

        var hasFailed = reply[0] == '-';
        ReplyToLua.Push(stack, ref reply);
        return raises && hasFailed ? LuaStack.Raise : 1;
    }

    private int CheckCommand(LuaStack stack) =>
        _arguments.Read(stack, Running().Inner) is { IsEmpty: false } problem ? ScriptErrors.Raise(stack, problem)
        : _run.Find() is { } spec ? Return(stack, _run.DenialOf(spec) is null)
        : ScriptErrors.Raise(stack, "ERR Invalid command passed to server.acl_check_cmd()"u8);

    private int SetProtocol(LuaStack stack)
    {
        if (stack.Top != 1)
        {
            return ScriptErrors.Raise(stack, "ERR server.setresp() requires one argument."u8);
        }

        if (!stack.TryNumber(1, out var version) || version is not (>= 2 and < 4))
        {
            return ScriptErrors.Raise(stack, "ERR RESP version must be 2 or 3."u8);
        }

        Running().Inner.Reply.Protocol = (int)version;
        return 0;
    }

    private int SetReplication(LuaStack stack)
    {
        if (stack.Top != 1)
        {
            return ScriptErrors.Raise(stack, "ERR server.set_repl() requires one argument."u8);
        }

        var targets = stack.TryNumber(1, out var number) ? (int)number : 0;
        if (targets is < 0 or > ReplicateAll)
        {
            return ScriptErrors.Raise(
                stack, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE."u8);
        }

        Running().SkipsReplication = targets != ReplicateAll;
        return 0;
    }

    /// <summary>A library may keep this table's functions and call them while another library loads.</summary>
    private ScriptRun Running() =>
        _run.IsOn ? _run : throw new LuaException("this function can only be called while a script runs");
}
