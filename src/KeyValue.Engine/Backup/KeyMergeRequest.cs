using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Backup;

/// <summary>What a merge did with a key, or would do. The numbers are sent.</summary>
internal enum KeyOutcome : byte
{
    Restored = 0,

    /// <summary>The cluster has it with the same value and expiry time.</summary>
    Unchanged = 1,

    /// <summary>The cluster has it with another value or expiry time, which stays.</summary>
    Conflicting = 2,

    Overwritten = 3,

    /// <summary>Its expiry time has passed.</summary>
    Expired = 4,
}

/// <summary>A whole key. <paramref name="Value"/> is its type and body in the RDB format.</summary>
internal sealed record MergedKey(ReadOnlyMemory<byte> Key, long ExpireAtMs, ReadOnlyMemory<byte> Value);

/// <summary>The request of <see cref="KeyCallNames.Merge"/>.</summary>
/// <remarks>The first frame has the database and the two flags as bytes. Each key has two more: its expiry time as u64
/// followed by its name, and its value.</remarks>
internal sealed record KeyMergeRequest(int Database, bool Overwrites, bool IsDryRun, IReadOnlyList<MergedKey> Keys)
{
    /// <summary>Null if the frames are malformed. The keys share their bytes.</summary>
    public static KeyMergeRequest? TryRead(List<ReadOnlyMemory<byte>> frames)
    {
        var pairs = frames.Skip(1).Chunk(2).ToList();
        if (pairs.Count == 0 || !pairs.TrueForAll(pair => pair is [{ Length: >= sizeof(long) }, _])
            || frames[0].Span is not [< Tables.Databases and var database, <= 1 and var overwrites, <= 1 and var isDry])
        {
            return null;
        }

        return new(database, overwrites == 1, isDry == 1, pairs.ConvertAll(
            pair => new MergedKey(pair[0][sizeof(long)..], (long)new ByteReader(pair[0].Span).UInt64(), pair[1])));
    }

    public ReadOnlyMemory<byte> ToFrames()
    {
        var frames = new ByteWriter();
        frames.UInt32(3);
        frames.Byte((byte)Database);
        frames.Bool(Overwrites);
        frames.Bool(IsDryRun);
        foreach (var (key, expireAtMs, value) in Keys)
        {
            frames.UInt32((uint)(sizeof(long) + key.Length));
            frames.UInt64((ulong)expireAtMs);
            frames.Raw(key.Span);
            frames.UInt32((uint)value.Length);
            frames.Raw(value.Span);
        }

        return frames.WrittenMemory;
    }
}
