namespace Trefoil.KeyValue.Effects;

/// <summary>What became true. The numbers stand in logs on disk: append only, never reuse.</summary>
internal enum EffectKind : byte
{
    /// <summary>A string: expiry, bytes.</summary>
    SetString = 1,

    /// <summary>An integer: expiry, value.</summary>
    SetInteger = 2,

    /// <summary>Bytes at an offset of a string, whose expiry stays: offset, bytes.</summary>
    WriteRange = 3,

    /// <summary>The key's time, <see cref="Memory.Entry.NoExpiry"/> for none: unix milliseconds.</summary>
    SetExpiry = 4,

    /// <summary>The key is gone, by a command or because its time had come.</summary>
    Remove = 5,

    /// <summary>A field of a hash, without an expiry: field, value.</summary>
    SetField = 6,

    /// <summary>A field of a hash is gone, and with the last one the key: field.</summary>
    RemoveField = 7,

    /// <summary>A whole value, whatever the key held: expiry, RDB type byte and body.</summary>
    Restore = 8,

    /// <summary>The slot has no key.</summary>
    ClearSlot = 9,

    /// <summary>The key is gone, and another holds what it held, with its expiry: the other key.</summary>
    Rename = 10,

    /// <summary>The key holds what another holds, with its expiry, whatever it held before: the other key.</summary>
    Copy = 11,

    /// <summary>A field of a hash that expires: expiry, field, value.</summary>
    SetExpiringField = 12,

    /// <summary>A field's time, <see cref="Memory.Entry.NoExpiry"/> for none: unix milliseconds, field.</summary>
    SetFieldExpiry = 13,

    /// <summary>An element at the head of a list: element.</summary>
    PushHead = 16,

    /// <summary>An element at the tail of a list: element.</summary>
    PushTail = 17,

    /// <summary>Elements of a list are gone, and with the last one the key: first position, how many.</summary>
    RemoveElements = 18,

    /// <summary>Another element at a position of a list: position, element.</summary>
    SetElement = 19,

    /// <summary>An element of a list before the one at a position: position, element.</summary>
    InsertElement = 20,

    /// <summary>A member of a set: member.</summary>
    AddMember = 32,

    /// <summary>A member of a set is gone, and with the last one the key: member.</summary>
    RemoveMember = 33,

    /// <summary>A member of a sorted set: the bits of its score, member.</summary>
    SetScore = 48,

    /// <summary>A member of a sorted set is gone, and with the last one the key: member.</summary>
    RemoveScore = 49,

    /// <summary>Members of a sorted set are gone by rank, and with the last one the key: first rank, how many.</summary>
    RemoveRanks = 50,

    // An effect on a stream has one byte string, with the parts that are listed (Streams/StreamArguments).

    /// <summary>An entry at the end of a stream, which it may create: ID, whether it starts a block, fields.</summary>
    AddEntry = 64,

    /// <summary>An entry is deleted: ID.</summary>
    RemoveEntry = 65,

    /// <summary>The oldest entries are gone: how many.</summary>
    TrimStream = 66,

    /// <summary>The counters of a stream, which it may create: last ID, entries added, highest deleted ID.</summary>
    SetStreamIds = 67,

    /// <summary>A consumer group and its position: group, last delivered ID, entries read.</summary>
    SetGroup = 68,

    /// <summary>A consumer group is gone: group.</summary>
    RemoveGroup = 69,

    /// <summary>A consumer, and entries that are now its: group, consumer, seen, active, (ID, time, count) ...</summary>
    SetConsumer = 70,

    /// <summary>A consumer is gone with its pending entries: group, consumer.</summary>
    RemoveConsumer = 71,

    /// <summary>A consumer has read on to an ID: group, ID, entries read, consumer, time, whether NOACK.</summary>
    Deliver = 72,

    /// <summary>Entries are no longer pending: group, ID ...</summary>
    Acknowledge = 73,
}
