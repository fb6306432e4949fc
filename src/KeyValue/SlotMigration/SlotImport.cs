using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Effects;
using Trefoil.KeyValue.Eviction;
using Trefoil.KeyValue.Slices;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Values;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.KeyValue.SlotMigration;

/// <summary>Changes of slots that no client of this node touches: what another node's records say, and emptying. Recorded here as any write.</summary>
/// <remarks>
/// Recording is only right while this node's log is the shard's. While a hand-over is under way (the gate is shut) whoever comes waits, and once
/// another node is the primary nothing happens: what was to be changed belongs to an epoch that is over, and so does the core's interest in it.
/// </remarks>
internal sealed class SlotImport(ShardMember member, MemoryLimit memory)
{
    private const string OutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";

    /// <summary>A longer string is applied in pieces: the log is locked while a record is appended or written.</summary>
    private const int HugeBytes = 1 << 20;

    /// <summary>How often somebody who waits for the gate looks whether it matters any more.</summary>
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(5);

    private readonly CancellationToken _stopping = member.Stopping;

    /// <summary>Makes a record true; null, or why not.</summary>
    public string? Apply(ReadOnlySpan<byte> record)
    {
        var effect = new EffectReader(record);
        if (effect.Failed || effect.IsClearAll)
        {
            return SlotCopy.ExcuseIn(record) ?? Unknown(record);
        }

        if (record.Length > HugeBytes && effect.Slot != Tables.Catalog && effect.Next() && effect.Kind == EffectKind.SetString)
        {
            var expireAtMs = effect.Number();
            var text = effect.Bytes();
            if (text.Length > HugeBytes && effect.Key.Length < SlotCopy.RecordBytes && !effect.Next() && !effect.Failed)
            {
                var head = new ValueHead(effect.Key.ToArray(), EntryType.String, text.Length, expireAtMs, 0);
                return ApplyInPieces(effect.Slot, head, text);
            }
        }

        if (!memory.TryMakeAllRoom())
        {
            return OutOfMemory;
        }

        var table = member.Store.Table(effect.Slot);
        while (MayChange())
        {
            lock (table)
            {
                if (member.Gate.IsOpen && !member.Store.IsFollowing)
                {
                    return LibraryCopy.IsKnown(table, record) || table.Import(record) ? null : Unknown(record);
                }
            }
        }

        return null;
    }

    /// <summary>Removes all keys of these slots.</summary>
    public void Empty(IReadOnlyList<SlotRange> ranges)
    {
        foreach (var slot in ranges.Slots())
        {
            if (member.Store.ExistingTable(slot) is not { Count: > 0 } table)
            {
                continue;
            }

            for (var isDone = false; !isDone && MayChange();)
            {
                lock (table)
                {
                    isDone = member.Gate.IsOpen && !member.Store.IsFollowing;
                    if (isDone)
                    {
                        table.RemoveAll();
                    }
                }
            }
        }
    }

    /// <summary>For a SET that came during the copy, or a string from an older source. No client sees it yet.</summary>
    private string? ApplyInPieces(int slot, ValueHead head, ReadOnlySpan<byte> text)
    {
        using var copy = new SlotCopy();
        var frames = new ByteWriter();
        ISlotSink sink = new RecordSink(copy, slot, frames);
        copy.Piece(slot, EffectKind.Remove, head.Key, 0, frames);
        sink.Begin(head);
        for (var at = 0; at < text.Length; at += SlotCopy.RecordBytes, frames.Clear())
        {
            sink.Add(head, text.Slice(at, Math.Min(SlotCopy.RecordBytes, text.Length - at)), default);
            copy.Close(frames);
            for (var records = new ByteReader(frames.Written); records.Remaining > 0;)
            {
                if (Apply(records.Raw((int)records.UInt32())) is { } refusal)
                {
                    return refusal;
                }
            }

            member.Store.Log!.Commit();
        }

        return null;
    }

    /// <summary>Waits at a shut gate; false once there is nothing to wait for: another node is the primary, or the server stops.</summary>
    private bool MayChange()
    {
        while (!member.Gate.IsOpen)
        {
            if (member.Store.IsFollowing || _stopping.IsCancellationRequested)
            {
                return false;
            }

            member.Gate.Changed.Wait(Look);
        }

        return !member.Store.IsFollowing;
    }

    private static string Unknown(ReadOnlySpan<byte> record) =>
        $"ERR The source sent a record of a kind that this version does not know ({record.Length} bytes): update the target first";
}
