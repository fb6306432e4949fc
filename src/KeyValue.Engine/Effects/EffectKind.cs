namespace Trefoil.KeyValue.Engine.Effects;

/// <summary>The kind of state change. The numbers are stored in the WAL: append only, never reuse.</summary>
internal enum EffectKind : byte
{
    /// <summary>Sets a string: expiry, bytes.</summary>
    SetString = 1,

    /// <summary>Sets an integer: expiry, value.</summary>
    SetInteger = 2,

    /// <summary>Writes into a string and keeps its expiry: offset, bytes.</summary>
    WriteRange = 3,

    /// <summary>Sets the key's expiry (<see cref="Memory.Entry.NoExpiry"/> for none): Unix milliseconds.</summary>
    SetExpiry = 4,

    /// <summary>Removes the key, by command or on expiry.</summary>
    Remove = 5,

    /// <summary>Sets a hash field without an expiry: field, value.</summary>
    SetField = 6,

    /// <summary>Removes a hash field, and the key if it becomes empty: field.</summary>
    RemoveField = 7,

    /// <summary>Replaces the key's whole value: expiry, RDB type byte and body.</summary>
    Restore = 8,

    /// <summary>Removes every key of the slot.</summary>
    ClearSlot = 9,

    /// <summary>Moves the key's value and expiry to another key: the other key.</summary>
    Rename = 10,

    /// <summary>Replaces the key's value and expiry with those of another key: the other key.</summary>
    Copy = 11,

    /// <summary>Sets a hash field with an expiry: expiry, field, value.</summary>
    SetExpiringField = 12,

    /// <summary>Sets a field's expiry (<see cref="Memory.Entry.NoExpiry"/> for none): Unix ms, field.</summary>
    SetFieldExpiry = 13,

    /// <summary>Moves the key's value and expiry to another table (<see cref="KeyMove"/>): table, key there.</summary>
    Move = 14,

    /// <summary>Pushes to the head of a list: element.</summary>
    PushHead = 16,

    /// <summary>Pushes to the tail of a list: element.</summary>
    PushTail = 17,

    /// <summary>Removes list elements, and the key if it becomes empty: first position, count.</summary>
    RemoveElements = 18,

    /// <summary>Replaces a list element: position, element.</summary>
    SetElement = 19,

    /// <summary>Inserts a list element before a position: position, element.</summary>
    InsertElement = 20,

    /// <summary>Adds a set member: member.</summary>
    AddMember = 32,

    /// <summary>Removes a set member, and the key if it becomes empty: member.</summary>
    RemoveMember = 33,

    /// <summary>Adds or updates a sorted set member: the bits of its score, member.</summary>
    SetScore = 48,

    /// <summary>Removes a sorted set member, and the key if it becomes empty: member.</summary>
    RemoveScore = 49,

    /// <summary>Removes sorted set members by rank, and the key if it becomes empty: first rank, count.</summary>
    RemoveRanks = 50,

    // A stream effect has one byte string that holds the listed parts (Streams/StreamArguments).

    /// <summary>Appends an entry, creating the stream if needed: ID, whether it starts a block, fields.</summary>
    AddEntry = 64,

    /// <summary>Deletes an entry: ID.</summary>
    RemoveEntry = 65,

    /// <summary>Removes the oldest entries: count.</summary>
    TrimStream = 66,

    /// <summary>Sets the counters, creating the stream if needed: last ID, entries added, max deleted ID.</summary>
    SetStreamIds = 67,

    /// <summary>Sets a consumer group and its position: group, last delivered ID, entries read.</summary>
    SetGroup = 68,

    /// <summary>Removes a consumer group: group.</summary>
    RemoveGroup = 69,

    /// <summary>Sets a consumer and assigns it entries: group, consumer, seen, active, (ID, time, count)...</summary>
    SetConsumer = 70,

    /// <summary>Removes a consumer and its pending entries: group, consumer.</summary>
    RemoveConsumer = 71,

    /// <summary>Delivers entries up to an ID: group, ID, entries read, consumer, time, whether NOACK.</summary>
    Deliver = 72,

    /// <summary>Entries are no longer pending: group, ID ...</summary>
    Acknowledge = 73,
}
