using Trefoil.Primitives;

namespace Trefoil.Assertions.Records;

/// <summary>Gives a record a later time, because an earlier write from a clock that was ahead would beat it.</summary>
/// <remarks>
/// Of two acceptances of a claim the earlier one counts, so a new time must say which one it replaces. It does so in the
/// low half of its node id, which only breaks ties: a mark, and how far it has moved. It is then stored like any time.
/// </remarks>
internal static class Restamp
{
    private const uint Mark = 0x72657374;

    /// <summary>The overtaken records by their index, each just after the packed time that has beaten it.</summary>
    public static Dictionary<int, Record> Of(IReadOnlyList<Record> records, IReadOnlyDictionary<int, ulong> overtaken)
    {
        Dictionary<int, Record> moved = [];
        Dictionary<ulong, ulong> taken = []; // Records with the same rival keep their order.
        foreach (var (index, rival) in overtaken.OrderBy(each => each.Key))
        {
            var packed = taken[rival] = taken.GetValueOrDefault(rival, rival) + 1;
            if (To(records[index], packed) is { } record)
            {
                moved[index] = record;
            }
        }

        return moved;
    }

    /// <summary>Orders the times of a claim by their first readings. A new time precedes the one it replaces.</summary>
    public static bool Precedes(HybridTime one, HybridTime other) =>
        OrderOf(one).CompareTo(OrderOf(other)) is not 0 and var order ? order < 0 : one < other;

    private static (ulong FirstReading, ulong Node, bool IsFirst) OrderOf(HybridTime at) => at.Node.Low >> 32 == Mark
        ? (at.Packed - (uint)at.Node.Low, at.Node.High, false)
        : (at.Packed, at.Node.High, true);

    private static Record? To(Record record, ulong packed) => record switch
    {
        Record.Claim { Ingested: var at } claim when packed - at.Packed <= uint.MaxValue => claim with
        {
            Ingested = HybridTime.Unpack(packed, new(at.Node.High, ((ulong)Mark << 32) | (packed - at.Packed))),
        },
        Record.Vote vote => vote with { At = HybridTime.Unpack(packed, vote.At.Node) },
        Record.LifecycleEvent step => step with { At = HybridTime.Unpack(packed, step.At.Node) },
        _ => null,
    };
}
