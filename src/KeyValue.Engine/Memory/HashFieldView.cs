namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>A zero-copy view of a field and its value, valid under the slot's lock until the next mutation.</summary>
internal readonly ref struct HashFieldView()
{
    public required ReadOnlySpan<byte> Field { get; init; }

    public required ReadOnlySpan<byte> Value { get; init; }

    /// <summary>Unix milliseconds, or <see cref="Entry.NoExpiry"/>.</summary>
    public long ExpireAtMs { get; init; } = Entry.NoExpiry;

    public static HashFieldView Of(Entry entry) =>
        new() { Field = entry.Key, Value = entry.Value, ExpireAtMs = entry.ExpireAtMs };
}
