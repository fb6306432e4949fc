namespace Trefoil.TimeSeries.Model;

/// <summary>Names in UTF-8, in one array. One thread adds, any thread reads.</summary>
/// <remarks>A name's place is its start and its length in one word, which can be replaced atomically.</remarks>
internal sealed class NameBuffer
{
    private byte[] _bytes = [];
    private int _length;

    public ReadOnlySpan<byte> this[long place] => Volatile.Read(ref _bytes).AsSpan((int)(place >> 32), (int)place);

    public long Add(ReadOnlySpan<byte> name)
    {
        name.CopyTo(SharedArray.Reserve(ref _bytes, _length + name.Length).AsSpan(_length));
        _length += name.Length;
        return ((long)(_length - name.Length) << 32) | (uint)name.Length;
    }
}
