namespace Trefoil.KeyValue.Relay;

/// <summary>Input that a connection brought along when it moved. It comes before the transport's buffer.</summary>
internal sealed class Backlog(byte[] bytes)
{
    private int _start;

    public byte[] Bytes { get; private set; } = bytes;

    /// <summary>The offset of the first byte that has neither run nor been forwarded.</summary>
    public ref int Start => ref _start;

    public ReadOnlySpan<byte> Rest => Bytes.AsSpan(_start);

    /// <summary>Adds what follows an incomplete command at the end.</summary>
    public void Append(ReadOnlySpan<byte> more) => (Bytes, _start) = ([.. Rest, .. more], 0);
}
