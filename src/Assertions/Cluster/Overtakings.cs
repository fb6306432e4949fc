using Trefoil.Assertions.Records;

namespace Trefoil.Assertions.Cluster;

/// <summary>The records of one write that an owner has a later rival of. Thread-safe.</summary>
/// <remarks>
/// A rival may have been acknowledged before the write began, under a clock that was ahead. Any such rival is on one
/// owner of the write's quorum, so the write wins if it is made once more, after all rivals that they have reported.
/// </remarks>
internal sealed class Overtakings
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Record, ulong> _rivals = new(ReferenceEqualityComparer.Instance);

    public void Add(Record record, ulong rival)
    {
        lock (_lock)
        {
            _rivals[record] = Math.Max(rival, _rivals.GetValueOrDefault(record));
        }
    }

    /// <summary>The writes that give the overtaken records later times; empty if there are none.</summary>
    /// <param name="writes">The first attempt's writes, which the result stands for from now on.</param>
    /// <param name="records">All their records.</param>
    /// <param name="isNew">Whether a record's time was read for this write, and not brought along.</param>
    public List<RangeWrite> Repeat(IReadOnlyList<RangeWrite> writes, List<Record> records, Func<Record, bool> isNew)
    {
        Dictionary<int, ulong> overtaken = [];
        lock (_lock)
        {
            for (var i = 0; _rivals.Count > 0 && i < records.Count; i++)
            {
                if (_rivals.TryGetValue(records[i], out var rival) && isNew(records[i]))
                {
                    overtaken[i] = rival;
                }
            }
        }

        if (overtaken.Count == 0)
        {
            return [];
        }

        var moved = Restamp.Of(records, overtaken);
        return
        [
            .. from write in writes
               let own = moved.Where(each => each.Key >= write.First && each.Key < write.First + write.Count).ToList()
               where own.Count > 0 && write.IsEnough
               select write.Repeat(own.ConvertAll(each => each.Value)),
        ];
    }
}
