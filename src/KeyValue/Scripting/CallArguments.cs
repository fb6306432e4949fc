using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Scripting.Lua;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Scripting;

/// <summary>Copies the arguments of <c>redis.call</c> into a command's context. Ordinary calls allocate nothing.</summary>
internal sealed class CallArguments
{
    private const int KeptBytes = 64 << 10;
    private const int KeptRanges = 1024;

    private readonly byte[] _bytes = new byte[KeptBytes];
    private readonly ArgumentRange[] _ranges = new ArgumentRange[KeptRanges];

    /// <summary>Empty, or the error.</summary>
    public ReadOnlySpan<byte> Read(LuaStack stack, CommandContext into)
    {
        var (count, bytes, used) = (stack.Top, _bytes, 0);
        if (count == 0)
        {
            return "ERR Please specify at least one argument for this call"u8;
        }

        var ranges = count <= KeptRanges ? _ranges : new ArgumentRange[count];
        Span<byte> number = stackalloc byte[DoubleFormat.MaxBytes];
        for (var i = 1; i <= count; i++)
        {
            var type = stack.TypeOf(i);
            if (type is not (LuaType.String or LuaType.Number))
            {
                return "ERR Command arguments must be strings or integers"u8;
            }

            // Adding 0 turns -0 into 0.
            var text = type == LuaType.String
                ? stack.StringAt(i)
                : number[..DoubleFormat.Format(stack.ToNumber(i) + 0, number)];
            if (text.Length > bytes.Length - used)
            {
                Array.Resize(ref bytes, LargerSize(stack.State, (long)used + text.Length));
            }

            text.CopyTo(bytes.AsSpan(used));
            ranges[i - 1] = new ArgumentRange(used, text.Length);
            used += text.Length;
        }

        into.Arguments(bytes, 0, ranges, count);
        return [];
    }

    /// <summary>Lets the context drop the buffers of a large call.</summary>
    public void Release(CommandContext context) => context.Arguments(_bytes, 0, _ranges, 0);

    /// <summary>One string can be passed many times, so the interpreter's limit does not bound the sum by itself.</summary>
    private static int LargerSize(LuaState state, long needed)
    {
        var limit = Math.Min(state.MemoryLimit, Array.MaxLength);
        return needed > limit ? throw LuaException.OutOfMemory() : (int)Math.Min(needed + (needed / 2), limit);
    }
}
