using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A lookup result: a view of the entry, valid under the slot's lock until the table next changes.</summary>
internal readonly struct KeyEntry(Entry item)
{
    /// <summary>The allocation; only if the key exists.</summary>
    public Entry Entry => item;

    public bool Exists => item.Exists;

    public ReadOnlySpan<byte> Key => item.Key;

    public EntryType Type => item.Exists ? item.Type : EntryType.None;

    /// <summary>Unix milliseconds; <see cref="Entry.NoExpiry"/> if it has none or the key does not exist.</summary>
    public long ExpireAtMs => item.Exists ? item.ExpireAtMs : Entry.NoExpiry;

    /// <summary>The key's access metadata (<c>AccessClock</c>); only if the key exists.</summary>
    public uint Clock => item.Clock;

    public bool IsString => Type == EntryType.String;

    /// <summary>The hash, or null if the key holds something else.</summary>
    public HashValue? Hash => HashValue.Of(item);

    /// <summary>The list, or null if the key holds something else.</summary>
    public ListValue? List => ListValue.Of(item);

    /// <summary>The set, or null if the key holds something else.</summary>
    public SetValue? Set => SetValue.Of(item);

    /// <summary>The sorted set, or null if the key holds something else.</summary>
    public SortedSetValue? SortedSet => SortedSetValue.Of(item);

    /// <summary>The stream, or null if the key holds something else.</summary>
    public StreamValue? Stream => StreamValue.Of(item);

    /// <summary>The value as this type, or null if the key holds something else or nothing.</summary>
    public T? As<T>()
        where T : struct, IKeyedValue<T> => T.Of(item);

    /// <summary>True for a string that is kept as an integer.</summary>
    public bool IsInteger => item.IsInteger;

    /// <summary>True for a string that is long or was written in parts; only for a string.</summary>
    public bool IsRaw => item.IsRaw;

    /// <summary>The string as an integer; only if <see cref="IsInteger"/>.</summary>
    public long Integer => item.Integer;

    /// <summary>Only for a string. An integer is formatted into <paramref name="digits"/> (20 bytes).</summary>
    public ReadOnlySpan<byte> Text(Span<byte> digits) =>
        IsInteger ? digits[..IntegerText.Format(Integer, digits)] : item.Value;

    /// <summary>Length of the string; only for a string.</summary>
    public int Length
    {
        get
        {
            Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
            return Text(digits).Length;
        }
    }
}
