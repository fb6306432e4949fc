using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Context;
using Trefoil.Sharding;

namespace Trefoil.Node.Backup;

/// <summary>Serves <see cref="KeyCallNames.Merge"/>, which stores keys as <c>RESTORE</c> does.</summary>
internal sealed class KeyMerge(KeyValueServer server, KeyRestore restore)
{
    /// <summary>A value takes up to about so many times its encoded size in the store.</summary>
    private const int Growth = 4;

    public async Task<ReadOnlyMemory<byte>> MergeAsync(ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        var request = KeyMergeRequest.TryRead(restore.FramesOf(body));
        KeyCalls.Require(request is not null);
        if (server.Member.View.LevelProblem(FeatureLevel.Merges, "Merges") is { } problem)
        {
            throw BackupRefusal.Malformed(problem);
        }

        var (term, answer) = (new KeyTerm(server), KeyCalls.Answer());
        var outcomes = request!.Keys.Select(key => TryMerge(request, key, term))
            .TakeWhile(outcome => outcome is not null).ToList();
        if (outcomes.Count == 0)
        {
            throw BackupRefusal.NotOwner("the slot of a key is not this node's, or is being moved");
        }

        ReadyKeys.ServeWoken(server.Member);
        await term.AwaitHeldAsync(server.Store.LastLsn, cancellation);
        outcomes.ForEach(outcome => answer.Byte((byte)outcome!));
        return answer.WrittenMemory;
    }

    /// <summary>The order of a large hash or set depends on its history.</summary>
    private static bool IsSame(KeyEntry live, MergedKey key, Entry stored)
    {
        if (live.ExpireAtMs != key.ExpireAtMs || live.Type != new KeyEntry(stored).Type)
        {
            return false;
        }

        var value = ValueCodec.Encode(live).AsSpan();
        var mayBeReordered = live.Type is EntryType.Hash or EntryType.Set && value.Length == key.Value.Length;
        return value.SequenceEqual(key.Value.Span)
            || (mayBeReordered && $"{KeyDigest.OfValue(live)}" == $"{KeyDigest.OfValue(new KeyEntry(stored))}");
    }

    /// <summary>Null if the key is not this node's now.</summary>
    private KeyOutcome? TryMerge(KeyMergeRequest request, MergedKey key, KeyTerm term)
    {
        if (key.ExpireAtMs <= server.NowMs)
        {
            return KeyOutcome.Expired;
        }

        var entry = Decode(key);
        var isStored = false;
        try
        {
            var table = server.Store.Table(Tables.Of(server.Store.Layout.Physical(request.Database), key.Key.Span));
            lock (table)
            {
                if (!restore.MayWrite(table, term))
                {
                    return null;
                }

                var live = table.Look(key.Key.Span, server.NowMs);
                var outcome = !live.Exists ? KeyOutcome.Restored
                    : IsSame(live, key, entry) ? KeyOutcome.Unchanged
                    : request.Overwrites ? KeyOutcome.Overwritten
                    : KeyOutcome.Conflicting;
                if (!request.IsDryRun && outcome is KeyOutcome.Restored or KeyOutcome.Overwritten)
                {
                    RequireWritable(key);
                    isStored = true;
                    table.Restore(entry, key.Value.Span);
                    table.Notify(KeyEvents.Generic, "restore"u8, key.Key.Span);
                }

                return outcome;
            }
        }
        finally
        {
            if (!isStored)
            {
                Garbage.Retire(entry);
            }
        }
    }

    private Entry Decode(MergedKey key)
    {
        try
        {
            return ValueCodec.Read(key.Value.Span, key.Key.Span, key.ExpireAtMs, needsRoom: true, server.Store.Packing)
                ?? throw BackupRefusal.Malformed("the value of a key is malformed, or from another version of trefoil");
        }
        catch (InsufficientMemoryException)
        {
            throw BackupRefusal.Malformed("a key does not fit into this node's memory: free some, and merge again");
        }
    }

    /// <summary>The cluster must be active, and have room without evicting other keys.</summary>
    private void RequireWritable(MergedKey key)
    {
        if (server.Store.WriteRefusal is { } refusal)
        {
            throw BackupRefusal.Malformed(refusal);
        }

        restore.RequireRoom(key.Key.Length + ((long)Growth * key.Value.Length));
        restore.RequireDisk(key.Key.Length + (long)key.Value.Length);
    }
}
