using System.Text.Unicode;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Sync;

/// <summary>Where the bytes of a range are: the subject at every n-th byte that came, n doubling when there are too many.</summary>
/// <remarks>A subject is in it about as often as it has bytes, so the middle of the sample is near the middle of the range: within 3 % as a rule.</remarks>
internal sealed class SubjectSample
{
    /// <summary>Subjects kept at most; half as many after thinning.</summary>
    public const int Most = 512;

    public static readonly Comparer<byte[]> Order = Comparer<byte[]>.Create(Compare);

    private readonly List<byte[]> _subjects = [];
    private long _step = 256; // bytes: few records are enough for a middle
    private long _passed;

    public IReadOnlyList<byte[]> Subjects => _subjects;

    public void Remove(SortedSet<byte[]> subjects) => _subjects.RemoveAll(subjects.Contains);

    public void Add(ReadOnlySpan<byte> subject, long bytes)
    {
        _passed += bytes;
        while (_passed >= _step)
        {
            _passed -= _step;
            _subjects.Add(subject.ToArray());
            if (_subjects.Count >= Most)
            {
                Thin();
            }
        }
    }

    public void Unite(SubjectSample other)
    {
        while (_step < other._step)
        {
            Thin();
        }

        // Of the finer one so many fewer.
        for (var i = 0; i < other._subjects.Count; i++)
        {
            Add(other._subjects[i], other._step);
        }
    }

    public void Write(ByteWriter writer)
    {
        writer.Varint((ulong)_step);
        writer.Varint((ulong)_subjects.Count);
        _subjects.ForEach(subject => writer.Bytes(subject));
    }

    /// <summary>Fills an empty sample with what <see cref="Write"/> wrote.</summary>
    public void Read(ref ByteReader reader)
    {
        _step = Math.Max(_step, (long)reader.Varint());
        for (var count = reader.Count(Most); count > 0; count--)
        {
            _subjects.Add(reader.Bytes(int.MaxValue).ToArray());
        }
    }

    /// <summary>The beginning of the subject at the middle of the bytes, with others before it; null if there is
    /// none: then there is only one, or hardly any bytes.</summary>
    public byte[]? Middle()
    {
        if (_subjects.Count == 0)
        {
            return null;
        }

        _subjects.Sort(Compare);
        var middle = _subjects.Count / 2;
        while (middle < _subjects.Count && Compare(_subjects[middle], _subjects[0]) == 0)
        {
            middle++;
        }

        return middle < _subjects.Count ? Shortened(_subjects[middle]) : null;
    }

    /// <summary>The shortest beginning of a subject that is above the samples before it. The bound of a range outlives
    /// an erasure, so it should tell as little of a name as it can.</summary>
    private byte[] Shortened(byte[] subject)
    {
        var length = subject.AsSpan().CommonPrefixLength(_subjects.FindLast(other => Compare(other, subject) < 0)) + 1;
        while (length < subject.Length && !Utf8.IsValid(subject.AsSpan(0, length)))
        {
            length++;
        }

        return subject[..length];
    }

    /// <summary>Every other one in their order, so that what is left is spread as they were.</summary>
    private void Thin()
    {
        _subjects.Sort(Compare);
        var kept = 0;
        for (var i = 1; i < _subjects.Count; i += 2)
        {
            _subjects[kept++] = _subjects[i];
        }

        _subjects.RemoveRange(kept, _subjects.Count - kept);
        _step *= 2;
    }

    private static int Compare(byte[] left, byte[] right) => left.AsSpan().SequenceCompareTo(right);
}
