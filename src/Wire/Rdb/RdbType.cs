namespace Trefoil.Wire.Rdb;

/// <summary>The byte in front of a value that says how it is written (rdb.h of Redis 7.0, and one of 7.2).</summary>
internal static class RdbType
{
    public const byte String = 0;
    public const byte List = 1;
    public const byte Set = 2;

    /// <summary>Sorted set with scores as text: before Redis 4.</summary>
    public const byte SortedSetText = 3;
    public const byte Hash = 4;

    /// <summary>Sorted set with binary doubles.</summary>
    public const byte SortedSet = 5;
    public const byte HashZipmap = 9;
    public const byte ListZiplist = 10;
    public const byte SetIntset = 11;
    public const byte SortedSetZiplist = 12;
    public const byte HashZiplist = 13;
    public const byte ListQuicklist = 14;
    public const byte HashListpack = 16;
    public const byte SortedSetListpack = 17;
    public const byte ListQuicklist2 = 18;

    /// <summary>Written by Redis 7.2 in version 11; read because it costs nothing.</summary>
    public const byte SetListpack = 20;

    /// <summary>Valkey's hash with an expiry behind each value. Redis means something else by this number.</summary>
    internal const byte HashExpiring = 22;

    /// <summary>Redis' hashes with field expiry, as the release candidates of 7.4 wrote them.</summary>
    internal const byte RedisHashAbsolute = 22, RedisHashListpackEarly = 23;

    /// <summary>Redis' hashes with field expiry since 7.4. The earliest expiry comes first.</summary>
    internal const byte RedisHashRelative = 24, RedisHashListpack = 25;

    /// <summary>Redis 8.10's hashes with a template and a listpack of values. A shared template is elsewhere.</summary>
    internal const byte RedisTemplatePacked = 29, RedisTemplatePackedShared = 30;

    /// <summary>The last of them. It and type 31 have their values as plain strings.</summary>
    internal const byte RedisTemplateShared = 32;

    /// <summary>Whether the value means nothing without the templates of its file.</summary>
    internal static bool NeedsTemplate(byte type) => type is RedisTemplatePackedShared or RedisTemplateShared;
}

/// <summary>Bytes that stand in a file where a value's type could: they say something else.</summary>
internal static class RdbOpcode
{
    /// <summary>Redis 8.10: field names for the hashes that follow.</summary>
    internal const byte HashTemplate = 242;

    public const byte Function = 245;
    public const byte ModuleAux = 247;

    /// <summary>The next key has been idle for so many seconds (a length).</summary>
    public const byte Idle = 248;

    /// <summary>The next key's access frequency (a byte).</summary>
    public const byte Frequency = 249;

    /// <summary>Two strings: a field about the file.</summary>
    public const byte Aux = 250;

    /// <summary>Two lengths: keys and expiries of the database.</summary>
    public const byte ResizeDb = 251;

    /// <summary>The next key expires at these milliseconds (8 bytes, little-endian).</summary>
    public const byte ExpireTimeMs = 252;

    /// <summary>The next key expires at these seconds (4 bytes).</summary>
    public const byte ExpireTime = 253;

    /// <summary>A length: the database of what follows.</summary>
    public const byte SelectDb = 254;

    /// <summary>The end; the checksum follows (8 bytes, little-endian, 0: none).</summary>
    public const byte End = 255;
}

/// <summary>What a value is, however it is written.</summary>
internal enum RdbKind : byte
{
    String,
    List,
    Set,
    Hash,
    SortedSet,
}

/// <summary>What is wrong with the bytes, and where.</summary>
/// <param name="What">A phrase, e.g. "a listpack whose entries do not add up".</param>
/// <param name="Offset">Bytes from the start of the source to the value (or the packed container) that is wrong.</param>
internal readonly record struct RdbFailure(string What, long Offset)
{
    /// <inheritdoc/>
    public override string ToString() => $"{What} at offset {Offset}";
}
