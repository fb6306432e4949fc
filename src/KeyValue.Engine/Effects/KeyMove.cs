namespace Trefoil.KeyValue.Engine.Effects;

/// <summary>The only effect that refers to two tables. It fills a part of its record, under the source's number.</summary>
/// <remarks>The target's new value is not logged. So whatever copies tables one at a time must not have the source from
/// after the move and the target from before it.</remarks>
internal readonly ref struct KeyMove(int from, ReadOnlySpan<byte> key, int to, ReadOnlySpan<byte> name)
{
    public int From { get; } = from;

    public ReadOnlySpan<byte> Key { get; } = key;

    public int To { get; } = to;

    /// <summary>The key in the target table.</summary>
    public ReadOnlySpan<byte> Name { get; } = name;

    /// <summary>False for any other part, and for a malformed move, which no table can apply.</summary>
    public static bool TryRead(ReadOnlySpan<byte> part, out KeyMove move)
    {
        move = default;
        var effect = new EffectReader(part);
        if (!effect.Next() || effect.Kind != EffectKind.Move)
        {
            return false;
        }

        var to = effect.Number();
        move = new KeyMove(effect.Slot, effect.Key, (int)to, effect.Bytes());
        var isAlone = !effect.Next() && !effect.Failed;
        return isAlone && HasKeys(move.From) && HasKeys(to) && to != move.From;
    }

    public void Write(EffectWriter part)
    {
        part.Begin(From, EffectKind.Move, Key);
        part.Number(To);
        part.Bytes(Name);
    }

    private static bool HasKeys(long table) => table is >= 0 and < Tables.Count and not Tables.Catalog;
}
