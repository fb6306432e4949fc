using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>A view of a stored entry, valid until the stream changes.</summary>
internal readonly ref struct StreamEntry(StreamId id, PackedFields fields)
{
    public StreamId Id { get; } = id;

    public PackedFields Fields { get; } = fields;

    public int FieldCount => PackedFields.CountOf(Fields.Names);

    public Enumerator GetEnumerator() => new(Fields);

    /// <summary>A field is valid until the next one is read.</summary>
    internal ref struct Enumerator(PackedFields fields)
    {
        private ByteReader _names = new(fields.Names);
        private ByteReader _values = new(fields.Values);
        private Element _name;
        private Element _value;
        private Digits _nameDigits;
        private Digits _valueDigits;

        [UnscopedRef]
        public HashFieldView Current => new() { Field = _name.Spell(_nameDigits), Value = _value.Spell(_valueDigits) };

        public bool MoveNext()
        {
            if (_names.Remaining == 0)
            {
                return false;
            }

            _name = Element.Read(ref _names);
            _value = Element.Read(ref _values);
            return true;
        }
    }

    [InlineArray(IntegerText.MaxLength)]
    private struct Digits
    {
        private byte _first;
    }
}
