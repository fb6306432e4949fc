using System.Buffers.Binary;

namespace Trefoil.Wire.Rdb;

/// <summary>
/// Fills <paramref name="into"/> from <paramref name="offset"/> on, unless the file ends; returns the count.
/// </summary>
internal delegate int RdbFileRead(long offset, Span<byte> into);

/// <summary>One pass over an RDB file: its header, a sliding window for the reader, and the checksum.</summary>
/// <remarks>
/// <code>
/// var rdb = file.Open();
/// while (walker.Next(ref rdb, out var text) is not (RdbItem.End or RdbItem.Failure)) ...
/// file.Finish(ref rdb) is null if all was sound
/// </code>
/// </remarks>
internal sealed class RdbFile(long length, RdbFileRead read)
{
    private const int WindowBytes = 1 << 20;
    private const int TrailerBytes = 8;
    private const int FirstWithChecksum = 5;

    private byte[] _window = [];
    private int _windowLength;
    private long _windowEnd;
    private ulong _crc;
    private string? _headerProblem;

    public int Version { get; private set; }

    /// <summary>Reads an unknown version as the newest of its dialect. That is only for other servers' files.</summary>
    public bool TriesNewer { get; init; }

    /// <summary>The header has a version that is not known.</summary>
    public bool IsTooNew => !RdbVersion.IsKnown(Version);

    /// <summary>A reader behind the header, in the file's dialect; a failed one if the header is not usable.</summary>
    public RdbReader Open()
    {
        var rdb = OpenPart();
        var version = 0;
        var isRdb = rdb.TryRaw(RdbVersion.HeaderBytes, out var header) && RdbVersion.TryReadHeader(header, out version);
        (Version, rdb.Dialect) = (version, RdbVersion.DialectOf(version));
        _headerProblem = !isRdb ? "it does not begin as an RDB file does"
            : IsTooNew && !TriesNewer ? RdbVersion.TooNew(version)
            : null;
        _ = _headerProblem is null || rdb.Fail(_headerProblem);
        return rdb;
    }

    /// <summary>A reader from the first byte on, for a part of a file.</summary>
    public RdbReader OpenPart() => new(length, Refill);

    /// <summary>After <see cref="RdbItem.End"/> or a failure: what is wrong with the file, or null.</summary>
    public string? Finish(ref RdbReader rdb)
    {
        if (rdb.Failure is not null || Version < FirstWithChecksum)
        {
            return _headerProblem ?? rdb.Failure?.ToString();
        }

        // The window ends with the file here; what is left of it is the checksum of all before.
        if (rdb.Remaining != TrailerBytes || !rdb.TryUInt64(out var stored))
        {
            return $"there are {rdb.Remaining} bytes behind its end, and not a checksum";
        }

        var computed = Crc64.Append(_crc, _window.AsSpan(0, _windowLength - TrailerBytes));
        return stored == 0 || stored == computed ? null : "its checksum is wrong";
    }

    /// <summary>
    /// Whether the checksum holds, in a pass of its own. Then a problem is unsupported content, not damage.
    /// </summary>
    public bool IsIntact()
    {
        var (buffer, end, crc) = (new byte[Math.Clamp(length, TrailerBytes, WindowBytes)], length - TrailerBytes, 0UL);
        for (var offset = 0L; offset < end; offset += buffer.Length)
        {
            var part = buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - offset));
            crc = Crc64.Append(crc, part[..read(offset, part)]);
        }

        // A file of zeros has the checksum 0.
        return crc != 0 && read(end, buffer) == TrailerBytes && BinaryPrimitives.ReadUInt64LittleEndian(buffer) == crc;
    }

    /// <summary>Slides the window; the checksum takes in what it leaves behind.</summary>
    private ReadOnlySpan<byte> Refill(int consumed, int needed)
    {
        _crc = Crc64.Append(_crc, _window.AsSpan(0, consumed));
        var kept = _windowLength - consumed;
        var size = Math.Max((int)Math.Min(WindowBytes, length), needed + TrailerBytes);
        var target = _window.Length >= size ? _window : new byte[size];
        _window.AsSpan(consumed, kept).CopyTo(target);
        _window = target;
        var count = read(_windowEnd, _window.AsSpan(kept));
        _windowEnd += count;
        _windowLength = kept + count;
        return _window.AsSpan(0, _windowLength);
    }
}
