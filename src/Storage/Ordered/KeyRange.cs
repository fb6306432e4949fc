namespace Trefoil.Storage.Ordered;

/// <summary>The keys from one to another, both included.</summary>
internal readonly record struct KeyRange(byte[] First, byte[] Last)
{
    public bool Overlaps(KeyRange other) =>
        First.AsSpan().SequenceCompareTo(other.Last) <= 0 && other.First.AsSpan().SequenceCompareTo(Last) <= 0;

    public bool Contains(KeyRange other) =>
        First.AsSpan().SequenceCompareTo(other.First) <= 0 && other.Last.AsSpan().SequenceCompareTo(Last) <= 0;
}
