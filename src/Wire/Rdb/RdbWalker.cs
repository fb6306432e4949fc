using System.Globalization;

namespace Trefoil.Wire.Rdb;

/// <summary>What <see cref="RdbWalker.Next"/> came to.</summary>
internal enum RdbItem : byte
{
    /// <summary>The reader has a failure.</summary>
    Failure,

    /// <summary>A key. The caller reads its value, which is of <see cref="RdbWalker.Type"/>.</summary>
    Key,

    /// <summary>
    /// A key whose value cannot be held and was stepped over: see <see cref="RdbWalker.ForeignType"/>.
    /// </summary>
    ForeignKey,

    /// <summary>A field about the file, with its value as the text.</summary>
    Aux,

    /// <summary>A library of functions, with its code as the text.</summary>
    Function,

    /// <summary>The last opcode. The checksum follows.</summary>
    End,
}

/// <summary>Walks the opcodes of an RDB file, or of a run of keys in one, from item to item.</summary>
internal sealed class RdbWalker
{
    private const byte KeyMetadataOrSlotImport = 243;
    private const byte SlotInfo = 244;
    private const int Slots = 16384;
    private const int MostNotes = 16;

    private byte[] _name = [];
    private int _nameLength;

    /// <summary>The name of the key or field; valid until the next item.</summary>
    public ReadOnlySpan<byte> Name => _name.AsSpan(0, _nameLength);

    public ulong Database { get; private set; }

    public byte Type { get; private set; }

    /// <summary>For instance "module type vectorset".</summary>
    public string ForeignType { get; private set; } = "";

    public long? ExpireAtMs { get; private set; }

    public long? IdleSeconds { get; private set; }

    public byte? Frequency { get; private set; }

    /// <summary>
    /// By slot: Valkey was importing it, so its keys are partial copies of another node's. Null if none.
    /// </summary>
    public bool[]? ImportingSlots { get; private set; }

    /// <summary>What was stepped over and is neither a key nor a mere hint, for the operator.</summary>
    public SortedSet<string> Notes { get; } = new(StringComparer.Ordinal);

    /// <summary>The file is the first part of an append-only file, so later writes may be elsewhere.</summary>
    internal bool IsAofBase { get; private set; }

    /// <summary>In a replica's snapshot, the database in which its replication stream continues.</summary>
    internal int StreamDatabase { get; private set; }

    /// <summary>Reads up to the next item. <paramref name="text"/> is valid until the reader's next read.</summary>
    public RdbItem Next(scoped ref RdbReader rdb, out ReadOnlySpan<byte> text)
    {
        text = default;
        (ExpireAtMs, IdleSeconds, Frequency) = (null, null, null);
        while (rdb.TryByte(out var type))
        {
            switch (type)
            {
                case RdbOpcode.End:
                    return RdbItem.End;
                case RdbOpcode.Aux:
                    return TryName(ref rdb) && rdb.TryString(out text) ? Aux(text) : RdbItem.Failure;
                case RdbOpcode.Function:
                    return rdb.TryString(out text) ? RdbItem.Function : RdbItem.Failure;
                default:
                    if (type < RdbOpcode.HashTemplate || !TryOpcode(ref rdb, type))
                    {
                        return Key(ref rdb, type);
                    }

                    break;
            }
        }

        return RdbItem.Failure;
    }

    /// <summary>The type of a DUMP payload, behind metadata that may be dropped.</summary>
    /// <returns>Null, or the name of what cannot be held.</returns>
    public static string? BeginPayload(scoped ref RdbReader rdb, out byte type)
    {
        if (rdb.TryByte(out type) && type == KeyMetadataOrSlotImport && rdb.Dialect == RdbDialect.Redis)
        {
            var classes = RdbForeign.SkipKeyMetadata(ref rdb, out var isOptional);
            if (rdb.TryByte(out type) && !isOptional)
            {
                return "module metadata " + classes;
            }
        }

        return RdbForeign.SkipValue(ref rdb, type) is { } name && rdb.Remaining == 0 ? name : null;
    }

    private RdbItem Aux(scoped ReadOnlySpan<byte> text)
    {
        if (Name.SequenceEqual("repl-stream-db"u8) && int.TryParse(text, NumberStyles.None, null, out var database))
        {
            StreamDatabase = database;
        }
        else if ((Name.SequenceEqual("aof-base"u8) || Name.SequenceEqual("aof-preamble"u8)) && text is [(byte)'1'])
        {
            IsAofBase = true;
            Note("this is the base of an append-only file: the writes after it are left out");
        }

        return RdbItem.Aux;
    }

    private RdbItem Key(scoped ref RdbReader rdb, byte type)
    {
        Type = type;
        if (!TryName(ref rdb))
        {
            return RdbItem.Failure;
        }

        if (RdbForeign.SkipValue(ref rdb, type) is not { } foreign)
        {
            return RdbItem.Key;
        }

        ForeignType = foreign;
        return rdb.Failure is null ? RdbItem.ForeignKey : RdbItem.Failure;
    }

    /// <summary>False if it is no opcode that is known. Failures stay in the reader.</summary>
    private bool TryOpcode(scoped ref RdbReader rdb, byte opcode)
    {
        switch (opcode)
        {
            case RdbOpcode.SelectDb:
                Database = rdb.TryCount(out var database) ? database : 0;
                return true;
            case RdbOpcode.ExpireTimeMs:
                ExpireAtMs = rdb.TryUInt64(out var milliseconds) ? (long)milliseconds : null;
                return true;
            case RdbOpcode.ExpireTime:
                ExpireAtMs = rdb.TryUInt32(out var seconds) ? seconds * 1000L : null;
                return true;
            case RdbOpcode.Idle:
                IdleSeconds = rdb.TryCount(out var idle) ? (long)Math.Min(idle, int.MaxValue) : null;
                return true;
            case RdbOpcode.Frequency:
                Frequency = rdb.TryByte(out var counter) ? counter : null;
                return true;
            case RdbOpcode.ResizeDb or SlotInfo:
                _ = rdb.TryCount(out _) && rdb.TryCount(out _) && opcode == SlotInfo && rdb.TryCount(out _);
                return true;
            case RdbOpcode.ModuleAux:
                Note($"the global data of module type {RdbForeign.SkipModuleData(ref rdb)} is left out");
                return true;
            case RdbOpcode.HashTemplate when rdb.Dialect == RdbDialect.Redis:
                rdb.DefineTemplate();
                return true;
            case KeyMetadataOrSlotImport when rdb.Dialect == RdbDialect.Redis:
                Note($"the module metadata {RdbForeign.SkipKeyMetadata(ref rdb, out _)} on keys is left out");
                return true;
            case KeyMetadataOrSlotImport:
                ReadSlotImport(ref rdb);
                return true;
            default:
                return false;
        }
    }

    /// <summary>The job's name, then its ranges of slots.</summary>
    private void ReadSlotImport(scoped ref RdbReader rdb)
    {
        var slots = ImportingSlots ??= new bool[Slots];
        _ = rdb.TryString(out _);
        for (_ = rdb.TryCount(out var ranges); ranges > 0 && rdb.TryCount(out var first); ranges--)
        {
            if (rdb.TryCount(out var last) && ((first <= last && last < Slots) || rdb.Fail("an invalid slot range")))
            {
                slots.AsSpan((int)first, (int)(last - first) + 1).Fill(true);
                Note($"the keys of slots {first}-{last} are left out: the server was still importing them, "
                    + "so take them from the node that owned them");
            }
        }
    }

    private void Note(string note) => Notes.Add(Notes.Count < MostNotes ? note : "there is more that is left out");

    private bool TryName(scoped ref RdbReader rdb)
    {
        if (!rdb.TryString(out var name))
        {
            return false;
        }

        if (_name.Length < name.Length)
        {
            _name = new byte[name.Length * 2];
        }

        name.CopyTo(_name);
        _nameLength = name.Length;
        return true;
    }
}
