using System.Text;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Commands;

/// <summary>A command's arguments where their bytes lie, without the connection they came over: all that finding its keys needs.</summary>
/// <param name="source">The bytes, from the command's first one.</param>
/// <param name="ranges">Where the arguments are in them; the first is the name.</param>
internal readonly ref struct CommandArguments(ReadOnlySpan<byte> source, ReadOnlySpan<ArgumentRange> ranges)
{
    private readonly ReadOnlySpan<byte> _source = source;
    private readonly ReadOnlySpan<ArgumentRange> _ranges = ranges;

    /// <summary>Number of arguments, the command's name included.</summary>
    public int Count => _ranges.Length;

    /// <summary>Argument <paramref name="index"/>; 0 is the name as sent.</summary>
    public ReadOnlySpan<byte> this[int index] => _source.Slice(_ranges[index].Start, _ranges[index].Length);

    /// <summary>True if argument <paramref name="index"/> is <paramref name="upper"/> in any case (ASCII).</summary>
    public bool Is(int index, ReadOnlySpan<byte> upper) => Ascii.EqualsIgnoreCase(this[index], upper);
}
