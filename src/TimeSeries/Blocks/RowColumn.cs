using System.Numerics;
using System.Runtime.CompilerServices;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>The values of one field in a <see cref="RowGroup"/>.</summary>
internal sealed class RowColumn(bool keepsVersions)
{
    private ulong[] _values = [];
    private ulong[] _versions = []; // as many, if they are kept
    private ulong[] _has = []; // a bit per row
    private SpanTable? _texts;

    public Field Field { get; private set; }

    /// <summary>By row; of texts their numbers in <see cref="Texts"/>. Where there is none, anything.</summary>
    public ReadOnlySpan<ulong> Values => _values;

    /// <summary>By row; empty if none are kept.</summary>
    public ReadOnlySpan<ulong> Versions => _versions;

    /// <summary>Null if the values are none.</summary>
    public SpanTable? Texts => Field.Type == FieldType.Text ? _texts : null;

    public EncodedRuns Encoded { get; } = new();

    public void Begin(Field field, int rows)
    {
        Encoded.Forget(fromRow: 0);
        Field = field;
        if (_values.Length < rows)
        {
            _values = new ulong[Math.Max(rows, 2 * _values.Length)];
            _versions = keepsVersions ? new ulong[_values.Length] : [];
            _has = new ulong[(_values.Length + 63) / 64];
        }

        _has.AsSpan(0, (rows + 63) / 64).Clear();
        if (field.Type == FieldType.Text)
        {
            (_texts ??= new SpanTable()).Clear();
        }
    }

    public bool Has(int row) => (_has[row >> 6] & (1ul << (row & 63))) != 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Set(int row, ulong value, ulong version)
    {
        Encoded.Forget(row);
        _values[row] = value;
        _has[row >> 6] |= 1ul << (row & 63);
        if (keepsVersions)
        {
            _versions[row] = version;
        }
    }

    /// <summary>Sets a row to the value and version that another column of this field has in one of its rows.</summary>
    public void Copy(int row, RowColumn other, int otherRow)
    {
        var value = other.Values[otherRow];
        Set(row, other.Texts is { } texts ? NumberOf(texts[(int)value]) : value, other.VersionAt(otherRow));
    }

    /// <summary>Sets adjacent rows. Without versions, they get 0.</summary>
    public void SetAll(int start, ReadOnlySpan<ulong> values, ReadOnlySpan<ulong> versions)
    {
        Encoded.Forget(start);
        values.CopyTo(_values.AsSpan(start));
        if (keepsVersions && versions.IsEmpty)
        {
            _versions.AsSpan(start, values.Length).Clear();
        }
        else if (keepsVersions)
        {
            versions[..values.Length].CopyTo(_versions.AsSpan(start));
        }

        for (int row = start, end = start + values.Length, bits; row < end; row += bits)
        {
            bits = Math.Min(64 - (row & 63), end - row);
            _has[row >> 6] |= ulong.MaxValue >> (64 - bits) << (row & 63);
        }
    }

    public void Remove(int row)
    {
        Encoded.Forget(row);
        _has[row >> 6] &= ~(1ul << (row & 63));
    }

    /// <summary>The version of a value; 0 if none are kept.</summary>
    public ulong VersionAt(int row) => keepsVersions ? _versions[row] : 0;

    /// <summary>Sets the versions of all rows, whether they have a value or not.</summary>
    public void Stamp(ReadOnlySpan<ulong> versions) => versions.CopyTo(_versions);

    /// <summary>Gives the first rows one version.</summary>
    public void Stamp(int rows, ulong version) => _versions.AsSpan(0, rows).Fill(version);

    /// <summary>The number of a text, to be set.</summary>
    public ulong NumberOf(ReadOnlySpan<byte> text)
    {
        var number = _texts!.Find(text);
        return (ulong)(number < 0 ? _texts.Add(text) : number);
    }

    /// <summary>How many rows from one to another, that not included, have a value.</summary>
    public int CountIn(int start, int end)
    {
        var count = 0;
        for (var row = start; row < end;)
        {
            if ((row & 63) == 0 && end - row >= 64)
            {
                count += BitOperations.PopCount(_has[row >> 6]);
                row += 64;
            }
            else
            {
                count += Has(row++) ? 1 : 0;
            }
        }

        return count;
    }
}
