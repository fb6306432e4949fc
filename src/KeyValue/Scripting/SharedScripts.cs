using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Log;

namespace Trefoil.KeyValue.Scripting;

/// <summary>Passes a standalone primary's scripts to its replicas, as notes in the log, so that they outlive it.</summary>
/// <remarks>Used under <see cref="Engine.Store.SlotLocks"/>, which keeps this node's role from changing.</remarks>
internal sealed class SharedScripts(ShardMember member)
{
    private Audience _audience;

    private NotedScripts? Noted => member.Store.Log?.Notes.Scripts;

    /// <summary>A reply that waited for a record would hang while the primary has no second copy.</summary>
    private bool MayShare => member.HasHeirs && member.Gate.MayRun && !member.Store.IsFollowing
        && member.Replication.Status is not { LacksCopies: true };

    /// <summary>The source of a script that an earlier primary had; null if there is none.</summary>
    public NotedScript? Find(ReadOnlySpan<byte> sha) => Noted?.Find(sha);

    /// <summary>Shares a script that the replicas may lack. The client's reply waits until they have it.</summary>
    public void Share(Connection client, CachedScript script)
    {
        var (term, isLoaded) = (member.Gate.Term, script.Use is null);
        if (!MayShare || !NotedScripts.Fits(script.Source))
        {
            return;
        }

        if (Find(script.Sha) is not { } known || (isLoaded && !known.IsLoaded))
        {
            client.DependsOn(Append(script.Source, isLoaded), term);
        }
    }

    public void Flush(Connection client)
    {
        var term = member.Gate.Term;
        if (MayShare)
        {
            client.DependsOn(member.Store.Log!.Note(NoteKind.ScriptsFlushed, []), term);
        }

        Noted?.Clear();
    }

    /// <summary>Shares all scripts again when a replica may have lost them. The caller holds no lock.</summary>
    public void Tick()
    {
        if (!MayShare || member.Audience == _audience)
        {
            return;
        }

        using var hold = member.Store.Locks.Enter();
        if (MayShare)
        {
            _audience = member.Audience;
            Array.ForEach(Noted!.All, script => Append(script.Source, script.IsLoaded));
        }
    }

    private ulong Append(byte[] source, bool isLoaded) =>
        member.Store.Log!.Note(isLoaded ? NoteKind.LoadedScript : NoteKind.Script, source);
}
