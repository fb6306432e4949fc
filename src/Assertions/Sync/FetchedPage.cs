using Trefoil.Replication.Merkle;

namespace Trefoil.Assertions.Sync;

/// <summary>Reads one page of the records that a peer asks for by their digests, or by sums of them.</summary>
/// <remarks>A record that has changed since it was listed has another digest. The next pass finds it.</remarks>
internal sealed class FetchedPage(LeafScan scan)
{
    private readonly List<ReadOnlyMemory<byte>> _records = [];
    private int _bytes;

    private bool IsFull => _records.Count >= SyncLimits.RecordsPerRequest || _bytes >= SyncLimits.AnswerBytes;

    /// <summary>It reads at most as many leaves as a request for their lists, which bounds its time.</summary>
    public SyncAnswer.Fetched Read(IReadOnlyList<ListedRecord> wanted)
    {
        List<LeafRecord> listed = [];
        var (looked, leaves) = (0, 0);
        for (; looked < wanted.Count && !IsFull; looked++)
        {
            var (leaf, digest) = wanted[looked];
            var isNextLeaf = looked == 0 || leaf != wanted[looked - 1].Leaf;
            if (isNextLeaf && leaves++ == SyncLimits.NodesPerRequest)
            {
                break;
            }

            listed = isNextLeaf ? scan.List(leaf) : listed;
            var at = listed.FindIndex(record => record.Digest == digest);
            if (at >= 0 && !TryAdd(listed[at]))
            {
                break;
            }

            if (at < 0 && isNextLeaf)
            {
                AddRun(listed, digest);
            }
        }

        return new(looked, _records);
    }

    /// <summary>Adds the records that arrived in a row and have this sum, as far as they fit.</summary>
    /// <remarks>A node that was away lacks such a run. Two running totals that differ by the sum enclose it.</remarks>
    private void AddRun(List<LeafRecord> listed, ulong sum)
    {
        listed.Sort(static (one, other) => one.Arrival.CompareTo(other.Arrival));
        Dictionary<ulong, int> startByTotal = [];
        var total = 0UL;
        foreach (var (index, record) in listed.Index())
        {
            startByTotal[total] = index;
            total += record.Digest;
            if (startByTotal.TryGetValue(total - sum, out var start))
            {
                _ = listed[start..(index + 1)].TrueForAll(TryAdd);
                return;
            }
        }
    }

    private bool TryAdd(LeafRecord listed)
    {
        if (scan.Read(listed.Key) is not { } record)
        {
            return true;
        }

        if (IsFull || _bytes + record.Length > CallLimits.MostMessageBytes)
        {
            return false;
        }

        _records.Add(record);
        _bytes += record.Length;
        return true;
    }
}
