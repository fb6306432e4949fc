namespace Trefoil.KeyValue.Engine.Encodings;

/// <summary>The type of a key's value. The numbers are meant to be persisted: append only.</summary>
internal enum EntryType : byte
{
    /// <summary>The key does not exist.</summary>
    None = 0,

    /// <summary>A byte string, possibly kept as an integer.</summary>
    String = 1,

    /// <summary>Fields with values.</summary>
    Hash = 2,

    /// <summary>A sequence of byte strings, accessible at both ends.</summary>
    List = 3,

    /// <summary>Unique byte strings.</summary>
    Set = 4,

    /// <summary>Unique byte strings, ordered by score.</summary>
    SortedSet = 5,

    /// <summary>Entries in the order of their IDs, and consumer groups.</summary>
    Stream = 6,
}
