namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The classes of keyspace notifications and their two kinds of channel:
/// <c>notify-keyspace-events</c>.</summary>
[Flags]
internal enum KeyEvents
{
    None = 0,
    Generic = 1 << 0,
    String = 1 << 1,
    List = 1 << 2,
    Set = 1 << 3,
    Hash = 1 << 4,
    SortedSet = 1 << 5,
    Expired = 1 << 6,
    Evicted = 1 << 7,
    Stream = 1 << 8,

    /// <summary>Accepted, and part of <see cref="All"/>. There are no modules to raise it.</summary>
    Module = 1 << 9,

    /// <summary>The class <c>A</c>, which leaves out <see cref="New"/> and <see cref="Miss"/>.</summary>
    All = (1 << 10) - 1,

    /// <summary>Raised by the store when it inserts a key.</summary>
    New = 1 << 10,

    /// <summary>Raised by the store when it counts a miss.</summary>
    Miss = 1 << 11,

    /// <summary>Publish on <c>__keyspace@DB__:KEY</c>.</summary>
    KeyspaceChannel = 1 << 12,

    /// <summary>Publish on <c>__keyevent@DB__:EVENT</c>.</summary>
    KeyeventChannel = 1 << 13,
}

/// <summary>Receives a keyspace notification, under the lock of the key's table.</summary>
/// <remarks><paramref name="monitor"/> stays locked until the change is in the log.</remarks>
internal delegate void KeyEventHandler(object? monitor, int database, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key);
