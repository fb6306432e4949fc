using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Log;

/// <summary>What the notes of the records appended after <paramref name="lastLsn"/> have said.</summary>
internal sealed class LogNotes(ulong lastLsn)
{
    public Receipts Receipts { get; } = new(lastLsn);

    public NotedScripts Scripts { get; } = new();

    public void Read(ulong lsn, ReadOnlySpan<byte> note)
    {
        switch (note.IsEmpty ? default : (NoteKind)note[0])
        {
            case NoteKind.Answered or NoteKind.Begun:
                Receipts.Add(lsn, Receipt.Read(note));
                break;
            case NoteKind.Continued:
                var reader = new ByteReader(note[1..]);
                Receipts.Continue(lsn, (long)reader.Varint(), reader.Rest);
                break;
            case (NoteKind.Script or NoteKind.LoadedScript) and var kind:
                Scripts.Add(kind, note[1..]);
                break;
            case NoteKind.ScriptsFlushed:
                Scripts.Clear();
                break;
        }
    }
}
