using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Model;

/// <summary>Why a measurement and tags do not name a series.</summary>
internal enum SeriesKeyProblem
{
    /// <summary>They do.</summary>
    None,

    /// <summary>The measurement, a tag's key or a tag's value is empty.</summary>
    EmptyName,

    /// <summary>Two tags have one key.</summary>
    DuplicateTag,

    /// <summary>Longer than <see cref="SeriesKey.MaxBytes"/>.</summary>
    TooLong,
}

/// <summary>Builds a <see cref="SeriesKey"/> from names without their escapes, the tags in any order. Reused: nothing is allocated per key.</summary>
internal sealed class SeriesKeyWriter
{
    private readonly ByteWriter _names = new();
    private readonly ByteWriter _key = new();
    private (int Start, int KeyLength, int ValueLength)[] _tags = new (int, int, int)[8];
    private int _measurement;
    private int _count;
    private bool _hasEmpty;

    /// <summary>What <see cref="Complete"/> built; valid until the next <see cref="Begin"/>.</summary>
    public ReadOnlySpan<byte> Key => _key.Written;

    /// <summary>Begins anew.</summary>
    public void Begin(ReadOnlySpan<byte> measurement)
    {
        _names.Clear();
        _key.Clear();
        _names.Raw(measurement);
        (_measurement, _count, _hasEmpty) = (measurement.Length, 0, measurement.IsEmpty);
    }

    /// <summary>Takes a key that was built before.</summary>
    internal void Load(ReadOnlySpan<byte> key)
    {
        _key.Clear();
        _key.Raw(key);
    }

    /// <summary>Adds a tag.</summary>
    public void Tag(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_count == _tags.Length)
        {
            Array.Resize(ref _tags, 2 * _count);
        }

        _tags[_count++] = (_names.Length, key.Length, value.Length);
        _hasEmpty |= key.IsEmpty || value.IsEmpty;
        _names.Raw(key);
        _names.Raw(value);
    }

    /// <summary>Sorts the tags and builds <see cref="Key"/>, unless there is a problem.</summary>
    public SeriesKeyProblem Complete()
    {
        if (_hasEmpty)
        {
            return SeriesKeyProblem.EmptyName;
        }

        if (_names.Length + (sizeof(ushort) * (1 + (2 * _count))) > SeriesKey.MaxBytes)
        {
            return SeriesKeyProblem.TooLong;
        }

        // Most clients send them sorted, and there are few: insertion costs one comparison for each.
        for (var i = 1; i < _count; i++)
        {
            for (var j = i; j > 0; j--)
            {
                var order = KeyAt(j - 1).SequenceCompareTo(KeyAt(j));
                if (order == 0)
                {
                    return SeriesKeyProblem.DuplicateTag;
                }

                if (order < 0)
                {
                    break;
                }

                (_tags[j - 1], _tags[j]) = (_tags[j], _tags[j - 1]);
            }
        }

        _key.Clear();
        Part(_names.Written[.._measurement]);
        for (var i = 0; i < _count; i++)
        {
            Part(KeyAt(i));
            Part(_names.Written.Slice(_tags[i].Start + _tags[i].KeyLength, _tags[i].ValueLength));
        }

        return SeriesKeyProblem.None;
    }

    private ReadOnlySpan<byte> KeyAt(int tag) => _names.Written.Slice(_tags[tag].Start, _tags[tag].KeyLength);

    private void Part(ReadOnlySpan<byte> name)
    {
        _key.UInt16((ushort)name.Length);
        _key.Raw(name);
    }
}
