using System.Globalization;
using System.Text;

namespace Trefoil.Wire.Rdb;

/// <summary>Whose numbering applies to value types from 22 on, and to opcode 243.</summary>
internal enum RdbDialect : byte
{
    /// <summary>Also that of Trefoil's own snapshots, payloads and log records.</summary>
    Valkey,
    Redis,
}

/// <summary>
/// The versions of RDB. Redis and Valkey share those up to 11; 12 to 79 are Redis', the rest Valkey's.
/// </summary>
internal static class RdbVersion
{
    /// <summary>Redis 7.0.</summary>
    public const int Plain = RdbWriter.Version;

    /// <summary>Redis 7.2: the first with the stream form that is written here.</summary>
    public const int Streams = 11;

    /// <summary>Redis 8.10.</summary>
    public const int NewestRedis = 15;

    /// <summary>Valkey 9: the first of its own, and the first with hash field expiry.</summary>
    public const int FieldExpiry = 80;

    /// <summary>Valkey 9.1.</summary>
    public const int NewestValkey = 80;

    public const int HeaderBytes = 9;

    private const byte StreamType = 21;

    public static bool IsKnown(int version) => version is <= NewestRedis or (>= FieldExpiry and <= NewestValkey);

    /// <summary>The version itself if it is known, and else the newest of its dialect.</summary>
    public static int NearestKnown(int version) =>
        Math.Min(version, version < FieldExpiry ? NewestRedis : NewestValkey);

    public static RdbDialect DialectOf(int version) =>
        version is > Streams and < FieldExpiry ? RdbDialect.Redis : RdbDialect.Valkey;

    /// <summary>The lowest version that has a value type which this server writes.</summary>
    public static int OfType(byte type) => type switch
    {
        < StreamType => Plain,
        StreamType => Streams,
        _ => FieldExpiry,
    };

    /// <summary>Whether a type means the same without its version, as in a log record.</summary>
    public static bool IsOwn(byte type, RdbDialect dialect) =>
        dialect == RdbDialect.Valkey || type <= StreamType;

    public static byte[] Header(int version) => Encoding.ASCII.GetBytes(version < FieldExpiry
        ? string.Create(CultureInfo.InvariantCulture, $"REDIS{version:0000}")
        : string.Create(CultureInfo.InvariantCulture, $"VALKEY{version:000}"));

    public static bool TryReadHeader(ReadOnlySpan<byte> header, out int version)
    {
        var digits = header.StartsWith("REDIS"u8) ? header[5..] : header.StartsWith("VALKEY"u8) ? header[6..] : default;
        return int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out version);
    }

    /// <summary>Names a version that is not known.</summary>
    public static string TooNew(int version) =>
        $"RDB version {version} (newer than Redis 8.10's {NewestRedis} or Valkey 9.1's {NewestValkey})";
}
