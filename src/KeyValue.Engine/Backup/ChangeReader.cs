using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Backup;

/// <summary>Reads the entries of a <see cref="ChangeRecord"/>, each with its time. It never throws.</summary>
internal ref struct ChangeReader
{
    private ByteReader _reader;

    public ChangeReader(ReadOnlySpan<byte> change)
    {
        _reader = new ByteReader(change);
        if (_reader.Byte() != ChangeRecord.Version)
        {
            _reader.Fail();
        }

        (Shard, Epoch, Lsn) = (_reader.Node(), _reader.Varint(), _reader.Varint());
    }

    public NodeId Shard { get; }

    /// <summary>Of the last WAL record that was read, or of the one before the first.</summary>
    public ulong Epoch { get; private set; }

    /// <inheritdoc cref="Epoch"/>
    public ulong Lsn { get; private set; }

    /// <summary>Never <see cref="ChangeEntry.Time"/>.</summary>
    public ChangeEntry Kind { get; private set; }

    public long TimeMs { get; private set; }

    /// <summary>The WAL record, or the encoded slots.</summary>
    public ReadOnlySpan<byte> Bytes { get; private set; }

    /// <summary>The topology version of <see cref="ChangeEntry.Slots"/>.</summary>
    public ulong Version { get; private set; }

    /// <summary>The times of <see cref="ChangeEntry.Unknown"/>.</summary>
    public (long FromMs, long ToMs) Unknown { get; private set; }

    public readonly bool Failed => _reader.Failed;

    /// <summary><see cref="Bytes"/> as a part of the memory that is being read.</summary>
    public readonly ReadOnlyMemory<byte> BytesIn(ReadOnlyMemory<byte> change) =>
        change[^(_reader.Remaining + Bytes.Length)..^_reader.Remaining];

    /// <summary>False at the end, and after a failure.</summary>
    public bool Next()
    {
        while (_reader is { Failed: false, Remaining: > 0 })
        {
            Kind = (ChangeEntry)_reader.Byte();
            if (Kind != ChangeEntry.Time)
            {
                ReadArguments();
                return !Failed;
            }

            TimeMs += (long)_reader.Varint();
        }

        return false;
    }

    private void ReadArguments()
    {
        switch (Kind)
        {
            case ChangeEntry.Record:
                Bytes = _reader.Bytes(int.MaxValue);
                Lsn++;

                // Epoch 0 only marks a copy as different from all others.
                Epoch = EpochRecord.TryRead(Bytes, out _, out var begun) && begun > 0 ? begun : Epoch;
                break;
            case ChangeEntry.Slots:
                Version = _reader.Varint();
                Bytes = _reader.Bytes(int.MaxValue);
                break;
            case ChangeEntry.Unknown:
                Unknown = ((long)_reader.Varint(), (long)_reader.Varint());
                break;
            default:
                _reader.Fail();
                break;
        }
    }
}
