using System.Buffers;
using System.Text;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>The values of one field of a series, one by one, in either direction, each as the type that the query takes it for.</summary>
internal sealed class FieldColumn : IDisposable
{
    private readonly ColumnCursor _cursor;
    private readonly DataType _type;
    private readonly bool _descending;
    private readonly Budget _budget;
    private long[] _times = []; // a block's, copied: asking the cursor for each would cost more than the copy
    private ulong[] _bits = [];
    private int _index;
    private int _left;

    public FieldColumn(ColumnCursor cursor, DataType type, bool descending, Budget budget)
    {
        (_cursor, _type, _descending, _budget) = (cursor, type, descending, budget);
        NextBlock();
    }

    /// <summary>No value is left.</summary>
    public bool IsAtEnd => _left == 0;

    /// <summary>Of the value that is next.</summary>
    public long Time => _times[_index];

    /// <summary>The value that is next.</summary>
    public Cell Value => _cursor.Type switch
    {
        FieldType.Float => Cast(BitConverter.UInt64BitsToDouble(_bits[_index])),
        FieldType.Integer => Cast((long)_bits[_index]),
        FieldType.Unsigned => Cast(_bits[_index]),
        FieldType.Boolean => Cell.Of(_bits[_index] != 0),
        _ => Cell.Of(Encoding.UTF8.GetString(_cursor.Text(_index))),
    };

    /// <summary>A further column of the same name, whose type has lost a conflict. This disposes it.</summary>
    public FieldColumn? Conflicting { get; init; }

    /// <summary>Whether a field of a type can be taken for another: numbers can, for each other.</summary>
    public static bool CanBe(FieldType field, DataType type) => type switch
    {
        DataType.Float or DataType.Integer or DataType.Unsigned => field is FieldType.Float or FieldType.Integer or FieldType.Unsigned,
        DataType.Boolean => field == FieldType.Boolean,
        DataType.String => field == FieldType.Text,
        DataType.Tag => false,
        _ => true,
    };

    public void Next()
    {
        _index += _descending ? -1 : 1;
        if (--_left == 0)
        {
            NextBlock();
        }
    }

    /// <summary>The value at a time; null if there is none. Times are to be asked for in order.</summary>
    public Cell At(long time)
    {
        while (!IsAtEnd && (_descending ? Time > time : Time < time))
        {
            Next();
        }

        return !IsAtEnd && Time == time ? Value : Conflicting?.At(time) ?? default;
    }

    public void Dispose()
    {
        _budget.ReturnPoints(_left);
        _cursor.Dispose();
        Conflicting?.Dispose();
        ReturnBlock();
    }

    private void ReturnBlock()
    {
        ArrayPool<long>.Shared.Return(_times);
        ArrayPool<ulong>.Shared.Return(_bits);
        (_times, _bits) = ([], []);
    }

    private void NextBlock()
    {
        _left = _cursor.MoveNext() ? _cursor.Count : 0;
        _index = _descending ? _left - 1 : 0;
        _budget.TakePoints(_left);
        if (_left == 0)
        {
            return;
        }

        if (_times.Length < _left)
        {
            ReturnBlock();
            (_times, _bits) = (ArrayPool<long>.Shared.Rent(_left), ArrayPool<ulong>.Shared.Rent(_left));
        }

        _cursor.Times.CopyTo(_times);
        _cursor.Unsigned.CopyTo(_bits);
    }

    private Cell Cast(double value) => _type switch
    {
        DataType.Integer => Cell.Of((long)value),
        DataType.Unsigned => Cell.Of((ulong)value),
        _ => Cell.Of(value),
    };

    private Cell Cast(long value) => _type switch
    {
        DataType.Float => Cell.Of((double)value),
        DataType.Unsigned => Cell.Of((ulong)value),
        _ => Cell.Of(value),
    };

    private Cell Cast(ulong value) => _type switch
    {
        DataType.Float => Cell.Of((double)value),
        DataType.Integer => Cell.Of((long)value),
        _ => Cell.Of(value),
    };
}
