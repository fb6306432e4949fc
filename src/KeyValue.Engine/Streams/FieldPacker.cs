using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>Builds the <see cref="PackedFields"/> of an entry.</summary>
internal sealed class FieldPacker
{
    [ThreadStatic]
    private static FieldPacker? _ofThread;

    private ByteWriter _names = new();
    private ByteWriter _values = new();
    private ByteWriter _packed = new();

    /// <summary>This thread's packer, empty.</summary>
    public static FieldPacker Start()
    {
        var packer = _ofThread ??= new FieldPacker();
        packer._names.Clear();
        packer._values.Clear();
        return packer;
    }

    public void Add(ReadOnlySpan<byte> field, ReadOnlySpan<byte> value)
    {
        Element.Write(_names, field);
        Element.Write(_values, value);
    }

    /// <summary>The fields since the last call; valid until the next.</summary>
    public ReadOnlySpan<byte> Pack()
    {
        _packed.Bytes(Scratch.Take(ref _names));
        _packed.Raw(Scratch.Take(ref _values));
        return Scratch.Take(ref _packed);
    }
}
