using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Copies and moves values between tables. The caller holds their locks.</summary>
/// <remarks>Within a table, the effect only names the two keys. Between tables the contents are logged, which keeps
/// the tables independent in snapshots and replay. Only the move of a large value is a <see cref="KeyMove"/>.</remarks>
internal static class ValueTransfer
{
    /// <summary>Overwrites the target with the value and expiry of the source key, which must exist.</summary>
    public static void Copy(SlotTable from, ReadOnlySpan<byte> key, SlotTable to, ReadOnlySpan<byte> name, long nowMs)
    {
        SlabHeap.RequireRoom(from.BytesOf(key, nowMs));
        if (from == to)
        {
            to.NotifyIfReplaced(name, nowMs);
            from.Copy(key, name, nowMs);
        }
        else
        {
            Write(from.Look(key, nowMs), to, name, nowMs);
        }
    }

    /// <summary>As <see cref="Copy"/>, and the source key is removed.</summary>
    /// <remarks><paramref name="mayHandOver"/> says whether the cluster may log a <see cref="KeyMove"/>.</remarks>
    public static void Move(
        SlotTable from, ReadOnlySpan<byte> key, SlotTable to, ReadOnlySpan<byte> name, long nowMs, bool mayHandOver)
    {
        if (from == to)
        {
            to.NotifyIfReplaced(name, nowMs);
            from.Rename(key, name, nowMs);
            return;
        }

        if (mayHandOver && TryHandOver(from, key, to, name, nowMs))
        {
            return;
        }

        Copy(from, key, to, name, nowMs);
        to.SetClock(name, from.Look(key, nowMs).Clock);
        from.Remove(key, nowMs);
    }

    /// <summary>Makes <paramref name="name"/> a copy of an entry of another table.</summary>
    public static void Write(KeyEntry entry, SlotTable to, ReadOnlySpan<byte> name, long nowMs)
    {
        to.Remove(name, nowMs);
        if (!entry.IsString)
        {
            WriteElements(entry, to, name, nowMs);
            _ = entry.ExpireAtMs != Entry.NoExpiry && to.SetExpiry(name, entry.ExpireAtMs, nowMs);
        }
        else if (entry.IsRaw)
        {
            to.SetRaw(name, entry.Text(default), entry.ExpireAtMs);
        }
        else
        {
            to.SetString(name, entry.Text(stackalloc byte[IntegerText.MaxLength]), entry.ExpireAtMs);
        }
    }

    private static bool TryHandOver(
        SlotTable from, ReadOnlySpan<byte> key, SlotTable to, ReadOnlySpan<byte> name, long nowMs)
    {
        var (keys, bytes) = (from.Owner, KeyedValue.BytesOf(from.Look(key, nowMs).Entry));
        var isLarge = bytes > keys.SliceLimits.LargeBytes;
        if (!isLarge || !keys.Locks.HasRoomForMove(from, to) || !keys.Moves.TryPin(from, to, nowMs))
        {
            return false;
        }

        var value = from.Look(key, nowMs);
        var isCopied = (value.IsString && !value.Entry.CanRename(name)) || from.Readers?.MustKeep(key) == true;
        if (isCopied)
        {
            SlabHeap.RequireRoom(bytes);
        }

        // An expired target is removed as such.
        if (to.Contains(name, nowMs))
        {
            to.NotifyIfReplaced(name, nowMs);
        }

        from.MoveTo(key, to, name);
        keys.Locks.RecordMove(new KeyMove(from.Slot, key, to.Slot, name));
        return true;
    }

    private static void WriteElements(KeyEntry entry, SlotTable to, ReadOnlySpan<byte> name, long nowMs)
    {
        if (entry.Hash is { } fields)
        {
            HashValue? hash = null;
            foreach (var field in fields)
            {
                to.SetField(name, hash, field.Field, field.Value, field.ExpireAtMs);
                hash ??= to.Look(name, nowMs).Hash;
            }
        }
        else if (entry.List is { } elements)
        {
            ListValue? list = null;
            foreach (var element in elements)
            {
                list = to.Push(name, list, element, atHead: false);
            }
        }
        else if (entry.Set is { } members)
        {
            SetValue? set = null;
            foreach (var member in members)
            {
                to.AddMember(name, ref set, member);
            }
        }
        else if (entry.Stream is { } stream)
        {
            foreach (var (kind, arguments) in StreamPieces.Of(stream))
            {
                to.ApplyToStream(kind, name, arguments.Span);
            }
        }
        else
        {
            SortedSetValue? sorted = null;
            foreach (var member in entry.SortedSet!.Value)
            {
                to.SetScore(name, ref sorted, member.Member, member.Score);
            }
        }
    }
}
