using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>The name of a group or consumer. The group or consumer owns its memory.</summary>
internal readonly struct StreamName(Shared data) : IComparable<StreamName>
{
    public Shared Data => data;

    public ReadOnlySpan<byte> Text => data.Items<byte>();

    public static StreamName Create(ReadOnlySpan<byte> text, ref long bytes)
    {
        var data = Shared.Create<byte>(text.Length);
        text.CopyTo(data.Room<byte>());
        data.Count = text.Length;
        bytes += data.Bytes;
        return new StreamName(data);
    }

    public int CompareTo(StreamName other) => Text.SequenceCompareTo(other.Text);

    /// <summary>A name to look for.</summary>
    internal readonly ref struct Probe(ReadOnlySpan<byte> text) : IComparable<StreamName>
    {
        private readonly ReadOnlySpan<byte> _text = text;

        public int CompareTo(StreamName other) => _text.SequenceCompareTo(other.Text);
    }
}
