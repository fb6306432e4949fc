using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Eviction;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.KeyValue.SlotMigration;

/// <summary>Applies another node's records to slots that no local client uses, or empties such slots.</summary>
/// <remarks>Changes are logged like any write, which is valid only while this node's WAL is the shard's. During a
/// hand-over (the gate is closed) the caller waits. Once another node is the primary, calls do nothing, because the
/// change and the core's work belong to a past epoch.</remarks>
internal sealed class SlotImport(ShardMember member, MemoryLimit memory)
{
    private const string OutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";

    /// <summary>Longer strings are applied in pieces, since appending or writing a record locks the WAL.</summary>
    private const int HugeBytes = 1 << 20;

    private readonly DiskLimit _disk = new(member);

    /// <summary>How often a caller waiting for the gate checks whether to give up.</summary>
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(5);

    private readonly CancellationToken _stopping = member.Stopping;

    /// <summary>Applies a record. Returns null, or the error.</summary>
    public string? Apply(ReadOnlySpan<byte> record)
    {
        var effect = new EffectReader(record);
        if (effect.Failed || effect.IsClearAll)
        {
            return Unknown(record);
        }

        if (_disk.Refusal(grows: true, record.Length) is { } full)
        {
            return full;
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

    /// <summary>For a SET that came during the copy. No client sees it yet.</summary>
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

    /// <summary>Waits while the gate is closed. False if another node is the primary or the server stops.</summary>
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
