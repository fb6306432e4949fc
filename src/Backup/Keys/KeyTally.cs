using System.Buffers.Binary;
using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>Counts and hashes the keys in slot-copy records, regardless of how these are ordered and split.</summary>
/// <remarks>Catalog entries are hashed but not counted as keys.</remarks>
/// <param name="horizonMs">The digest omits keys that expire before this time; null to count only.</param>
internal sealed class KeyTally(long? horizonMs)
{
    private readonly ByteWriter _key = new();
    private readonly ByteWriter _input = new();
    private EntryType _type = EntryType.None;
    private int _table;
    private long _expireAtMs;
    private long _elements;
    private UInt128 _contents;
    private ModelDigest _digest;

    public static ModelDigest Sum(ModelDigest left, ModelDigest right) =>
        new(left.Items + right.Items, left.Hash + right.Hash);

    /// <summary>Returns how many keys begin in the record.</summary>
    public int Add(ReadOnlySpan<byte> record)
    {
        var reader = new CopyReader(record);
        var keys = 0;
        while (reader.Next())
        {
            if (reader.Slot == Tables.Catalog && reader.Key.SequenceEqual(SourcePosition.Key))
            {
                continue;
            }

            if (reader.Kind == EffectKind.SetExpiry)
            {
                _expireAtMs = reader.ExpireAtMs;
                continue;
            }

            if (_type is EntryType.None or EntryType.String || reader.Slot != _table
                || !reader.Key.SequenceEqual(_key.Written))
            {
                EndKey();
                _key.Raw(reader.Key);
                (_table, _type, _expireAtMs) = (reader.Slot, reader.Type, reader.ExpireAtMs);
                keys += _table == Tables.Catalog ? 0 : 1;
            }

            if (reader.FieldExpireAtMs >= horizonMs)
            {
                _contents += HashOf(reader);
                _elements++;
            }
        }

        KeyMessages.RequireStored(!reader.Failed);
        return keys;
    }

    /// <summary>The digest of the keys since the last call.</summary>
    public ModelDigest Take()
    {
        EndKey();
        (var digest, _digest) = (_digest, default);
        return digest;
    }

    private UInt128 HashOf(CopyReader element)
    {
        Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
        var isInteger = element.Kind == EffectKind.SetInteger;
        _input.UInt64((ulong)(_type == EntryType.List ? _elements
            : element.Kind == EffectKind.SetExpiringField ? element.FieldExpireAtMs
            : isInteger ? 0 : element.Number));
        _input.Bytes(isInteger ? digits[..IntegerText.Format(element.Number, digits)] : element.Bytes);
        _input.Raw(element.Value);
        return HashInput();
    }

    private void EndKey()
    {
        if (_elements > 0 && _expireAtMs >= horizonMs)
        {
            if (_table >= HashSlot.Count)
            {
                _input.UInt32((uint)_table);
            }

            _input.Byte((byte)_type);
            _input.UInt64((ulong)_expireAtMs);
            _input.UInt64((ulong)(_contents >> 64));
            _input.UInt64((ulong)_contents);
            _input.Raw(_key.Written);
            _digest = Sum(_digest, new ModelDigest(_table == Tables.Catalog ? 0 : 1, HashInput()));
        }

        _key.Clear();
        (_type, _elements, _contents) = (EntryType.None, 0, 0);
    }

    private UInt128 HashInput()
    {
        Span<byte> hash = stackalloc byte[Blake3.HashSize];
        Blake3.Hash(_input.Written, hash);
        _input.Clear();
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }
}
