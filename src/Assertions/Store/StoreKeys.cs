using System.Buffers.Binary;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Store;

/// <summary>What stands under which key of the ordered store. Persisted: <see cref="StoreLayout.Format"/> changes with it.</summary>
/// <remarks>
/// <code>
/// a arrival(8) 0                            → ArrivalRun          what a feed walks; a record is at its last arrival
/// a arrival(8)                              → record key          the same in format 2
/// c parent id(32) id(32)                    → kind of link        who refers to a claim
/// d                                         → arrival(8)          the last drop of stray claims, from feature level 5
/// e id(32)                                  → IdEntry             the ids that have a redaction, from format 3
/// g                                         → arrival(8)          the watermark, during the migration to format 3
/// i id(32)                                  → IdEntry             all other ids, and where each claim stands
/// l id(32) kind(1)                          → arrival(8) state    the learned models, from feature level 2
/// m                                         → StoreCounts
/// p                                         → count(8) [drop(8)]  the purged redactions, from level 4, and the purged drop
/// r id(32) kind(1) [agent(32)]              → arrival(8) state    the acts on a claim; all of an assertion are neighbours
/// s subject 0 predicate 0 time(24) id(32)   → flags(1) body       the claims; names have no byte 0
/// u subject 0 predicate 0 author(32) rank(8) id(32) → time(24)    the updates, highest setAt first, from level 4
/// </code>
/// A claim stands where it is read: those that compete are neighbours, and a lens reads them in one walk. c and s hold exactly the claims that have
/// a body; c can be derived from s. <see cref="Sync.SavedTrees"/> has t, and <see cref="ContestedKeys"/> w to z.
/// </remarks>
internal static class StoreKeys
{
    public const byte Arrivals = (byte)'a';
    public const byte Links = (byte)'c';
    public const byte Dropped = (byte)'d';
    public const byte Erased = (byte)'e';
    public const byte Watermark = (byte)'g';
    public const byte Ids = (byte)'i';
    public const byte Models = (byte)'l';
    public const byte Meta = (byte)'m';
    public const byte Purged = (byte)'p';
    public const byte Acts = (byte)'r';
    public const byte Subjects = (byte)'s';
    public const byte Trees = (byte)'t';
    public const byte Updates = (byte)'u';

    /// <summary>The second byte of the trees' journal, which follows their checkpoint.</summary>
    public const byte TreeJournal = 2;

    /// <summary>Added to the time in an update's key. Updates then follow a key's other claims, and one seek skips
    /// them.</summary>
    public const long UpdateOffsetMs = 1L << 47;

    /// <summary>Bytes behind subject and predicate in a key of <see cref="Subjects"/>, their zero included.</summary>
    public const int SubjectTail = 1 + HybridTime.Size + AssertionId.Size;

    public static ReadOnlySpan<byte> Id(ByteWriter key, AssertionId id, bool isErased = false) =>
        Begin(key, isErased ? Erased : Ids, id);

    public static ReadOnlySpan<byte> Act(ByteWriter key, RecordKey act)
    {
        key.Clear();
        key.Byte(act.Kind == RecordKind.Model ? Models : Acts);
        act.Write(key);
        return key.Written;
    }

    /// <summary>What all acts on an assertion begin with.</summary>
    public static ReadOnlySpan<byte> ActsOn(ByteWriter key, AssertionId id) => Begin(key, Acts, id);

    public static ReadOnlySpan<byte> Arrival(ByteWriter key, ulong arrival)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, arrival);
        key.Clear();
        key.Byte(Arrivals);
        key.Raw(bytes);
        return key.Written;
    }

    /// <summary>The key of the run that an arrival belongs to. It follows the single rows of that run.</summary>
    public static ReadOnlySpan<byte> Run(ByteWriter key, ulong arrival)
    {
        Arrival(key, ArrivalRun.EndOf(arrival));
        key.Byte(0);
        return key.Written;
    }

    public static bool IsRun(ReadOnlySpan<byte> key) => key.Length > 1 + sizeof(ulong);

    public static ulong ArrivalOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt64BigEndian(key[1..]);

    public static ReadOnlySpan<byte> Link(ByteWriter key, AssertionId parent, AssertionId child)
    {
        Begin(key, Links, parent);
        child.Write(key);
        return key.Written;
    }

    /// <summary>What all links to an assertion begin with.</summary>
    public static ReadOnlySpan<byte> LinksTo(ByteWriter key, AssertionId parent) => Begin(key, Links, parent);

    public static ReadOnlySpan<byte> Claim(ByteWriter key, ReadOnlySpan<byte> subject, ReadOnlySpan<byte> predicate, HybridTime at, AssertionId id)
    {
        SubjectStart(key, subject, predicate, 0);
        at.Write(key);
        id.Write(key);
        return key.Written;
    }

    /// <param name="key">Is overwritten.</param>
    /// <param name="names">Subject and predicate, with a zero between them.</param>
    /// <param name="at">When the claim was accepted.</param>
    /// <param name="id">The claim.</param>
    public static ReadOnlySpan<byte> Claim(ByteWriter key, ReadOnlySpan<byte> names, HybridTime at, AssertionId id)
    {
        PathStart(key, names, 0);
        at.Write(key);
        id.Write(key);
        return key.Written;
    }

    /// <summary>The time under which a claim stands in <see cref="Subjects"/>.</summary>
    public static HybridTime PlaceTime(HybridTime accepted, bool isUpdate) =>
        isUpdate ? accepted with { PhysicalMs = accepted.PhysicalMs | UpdateOffsetMs } : accepted;

    /// <summary>The milliseconds of <see cref="PlaceTime"/> in a key of <see cref="Subjects"/>.</summary>
    public static long PlaceMs(ReadOnlySpan<byte> key) =>
        (long)(BinaryPrimitives.ReadUInt64BigEndian(key[^(SubjectTail - 1)..]) >> 16);

    /// <summary>The key of an update in <see cref="Updates"/>. Its body ends with its <c>setAt</c>.</summary>
    public static ReadOnlySpan<byte> Update(ByteWriter key, Record.Claim update)
    {
        var fields = ClaimFields.Read(update.Body.Span);
        var setAt = BinaryPrimitives.ReadInt64LittleEndian(update.Body.Span[^sizeof(long)..]);
        key.Clear();
        key.Byte(Updates);
        fields.WriteNames(key);
        key.Byte(0);
        key.Raw(fields.Agent);
        key.UInt64(BinaryPrimitives.ReverseEndianness((ulong)(long.MaxValue - setAt)));
        update.Id.Write(key);
        return key.Written;
    }

    /// <summary>The keys of one subject and predicate lie between this with 0 and this with 1 as the last byte.</summary>
    public static ReadOnlySpan<byte> SubjectStart(ByteWriter key, ReadOnlySpan<byte> subject, ReadOnlySpan<byte> predicate, byte last)
    {
        PathStart(key, subject, 0);
        key.Raw(predicate);
        key.Byte(last);
        return key.Written;
    }

    /// <summary>A path and what follows it: 0 begins its own claims, 1 ends them; '/' begins the paths below it, '0' ends them.</summary>
    public static ReadOnlySpan<byte> PathStart(ByteWriter key, ReadOnlySpan<byte> path, byte last)
    {
        key.Clear();
        key.Byte(Subjects);
        key.Raw(path);
        key.Byte(last);
        return key.Written;
    }

    private static ReadOnlySpan<byte> Begin(ByteWriter key, byte table, AssertionId id)
    {
        key.Clear();
        key.Byte(table);
        id.Write(key);
        return key.Written;
    }
}
