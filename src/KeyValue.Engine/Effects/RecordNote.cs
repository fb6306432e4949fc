using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Effects;

/// <summary>What a note says. The numbers are stored in the WAL: append only, never reuse.</summary>
internal enum NoteKind : byte
{
    /// <summary>A <see cref="Receipt"/> with the replies up to the end of a command.</summary>
    Answered = 1,

    /// <summary>A <see cref="Receipt"/> of a command whose reply is not known.</summary>
    Begun = 2,

    /// <summary>The source of a script that EVAL has compiled.</summary>
    Script = 3,

    /// <summary>The source of a script that SCRIPT LOAD has compiled.</summary>
    LoadedScript = 4,

    /// <summary>SCRIPT FLUSH has run.</summary>
    ScriptsFlushed = 5,

    /// <summary>Extends the previous record's receipt: a varint length of further input, and its replies.</summary>
    Continued = 6,
}

/// <summary>Adds a note to each record that its thread appends.</summary>
internal interface INoteAuthor
{
    /// <summary>Called under the log's lock. <paramref name="isLast"/> is false if more of the same change follows.</summary>
    void WriteNote(ByteWriter note, ulong lsn, bool isLast);
}

/// <summary>A note for the next primary, which survives exactly if its record does. It changes no key.</summary>
/// <remarks><code>record = [65531 u16][varint length][another record][note kind 1][note]</code></remarks>
internal static class RecordNote
{
    /// <summary>Takes the place of the table number of other records.</summary>
    private const ushort Noted = 65531;

    private const int KeptBytes = 1 << 20;

    [ThreadStatic]
    private static INoteAuthor? _author;

    [ThreadStatic]
    private static ByteWriter? _spare;

    /// <summary>The author of this thread's records, if they have one.</summary>
    public static INoteAuthor? Author => _author;

    /// <summary>A record without effects, to carry a note that has no record of its own.</summary>
    public static ReadOnlySpan<byte> NoChange => [0, 0];

    /// <summary>Sets <see cref="Author"/> until the result is disposed.</summary>
    public static Authorship By(INoteAuthor? author)
    {
        var outer = new Authorship(_author);
        _author = author;
        return outer;
    }

    /// <summary>Starts a noted record, to which the caller adds the note. It is valid until the next call.</summary>
    public static ByteWriter Begin(ReadOnlySpan<byte> record)
    {
        var writer = record.Length > KeptBytes ? new ByteWriter(record.Length + KeptBytes) : _spare ??= new();
        writer.Clear();
        writer.UInt16(Noted);
        writer.Bytes(record);
        return writer;
    }

    public static bool IsOn(ReadOnlySpan<byte> record) => RecordParts.TableOf(record) == Noted;

    /// <summary>The record without its note, if it has one.</summary>
    public static ReadOnlySpan<byte> Strip(ReadOnlySpan<byte> record) =>
        IsOn(record) ? new ByteReader(record[sizeof(ushort)..]).Bytes(int.MaxValue) : record;

    /// <summary>The note of a record that has one.</summary>
    public static ReadOnlySpan<byte> Of(ReadOnlySpan<byte> record)
    {
        var reader = new ByteReader(record[sizeof(ushort)..]);
        reader.Bytes(int.MaxValue);
        return reader.Rest;
    }

    internal readonly struct Authorship(INoteAuthor? outer) : IDisposable
    {
        public void Dispose() => _author = outer;
    }
}
