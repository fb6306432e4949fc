using System.Buffers.Binary;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Store;

/// <summary>What a window of a shard comes to. A sum without values means that the window must be read again.</summary>
internal readonly record struct WindowSum(long StartNs, DigestSum Sum);

/// <summary>The sums of windows in the ordered store, from feature level 4, so that a start need not read the
/// points.</summary>
/// <remarks>
/// W: the LSN of the seal that wrote them as u64, and the shards that have sums as u16. They count only while the store
/// is at that LSN, so a seal that does not write them, as that of an older release, voids them. W, shard u16, and the
/// number of a run of 256 windows u16: for each window its place in the run as a byte, and a <see cref="DigestSum"/>.
/// A seal writes only the runs that have changed. One seal uses this at a time.
/// </remarks>
internal sealed class StoredSums
{
    private const byte Table = (byte)'W';
    private const int RunBits = ShardDigests.WindowBits + 8;
    private const int KeySize = 1 + sizeof(ushort) + sizeof(short);

    private SortedDictionary<(int Shard, short Run), ulong> _hashes = []; // of what is stored

    /// <summary>The sums by shard; none if they are not of the store as it is.</summary>
    public SortedDictionary<int, List<WindowSum>> Load(IOrderedStore ordered)
    {
        var shards = new SortedDictionary<int, List<WindowSum>>();
        var isWhole = true;
        using var cursor = ordered.Scan([Table], [Table + 1]);
        while (cursor.MoveNext())
        {
            var reader = new ByteReader(cursor.Value);
            if (cursor.Key.Length == KeySize)
            {
                var (shard, run) = PlaceOf(cursor.Key);
                _hashes[(shard, run)] = Hash64.Of(cursor.Value);
                ReadRun(ref reader, run, shards.GetValueOrDefault(shard) ?? []);
            }
            else if (reader.UInt64() == ordered.AppliedLsn)
            {
                while (reader.Remaining > 0 && !reader.Failed)
                {
                    shards[reader.UInt16()] = [];
                }
            }

            isWhole &= !reader.Failed;
        }

        return isWhole ? shards : [];
    }

    /// <summary>Puts the sums as of an LSN into the batch that brings the store to it. Windows ascend.</summary>
    public void Save(SortedDictionary<int, List<WindowSum>> shards, ulong lsn, OrderedBatch batch)
    {
        var (value, before) = (new ByteWriter(), _hashes);
        value.UInt64(lsn);
        shards.Keys.ToList().ForEach(shard => value.UInt16((ushort)shard));
        batch.Put([Table], value.Written);
        _hashes = [];
        foreach (var (shard, windows) in shards)
        {
            foreach (var run in windows.GroupBy(window => (short)(window.StartNs >> RunBits)))
            {
                WriteRun(value, run);
                var hash = _hashes[(shard, run.Key)] = Hash64.Of(value.Written);
                if (!before.Remove((shard, run.Key), out var stored) || stored != hash)
                {
                    batch.Put(KeyOf(shard, run.Key), value.Written);
                }
            }
        }

        foreach (var (shard, run) in before.Keys)
        {
            batch.Delete(KeyOf(shard, run));
        }
    }

    private static void WriteRun(ByteWriter value, IEnumerable<WindowSum> windows)
    {
        value.Clear();
        foreach (var (start, sum) in windows)
        {
            value.Byte((byte)(start >> ShardDigests.WindowBits));
            sum.Write(value);
        }
    }

    private static void ReadRun(ref ByteReader reader, short run, List<WindowSum> windows)
    {
        while (reader.Remaining > 0 && !reader.Failed)
        {
            var start = ((long)run << RunBits) + ((long)reader.Byte() << ShardDigests.WindowBits);
            windows.Add(new WindowSum(start, DigestSum.Read(ref reader)));
        }
    }

    private static byte[] KeyOf(int shard, short run) =>
        [Table, (byte)(shard >> 8), (byte)shard, (byte)(run >> 8), (byte)run];

    private static (int Shard, short Run) PlaceOf(ReadOnlySpan<byte> key) =>
        (BinaryPrimitives.ReadUInt16BigEndian(key[1..]), BinaryPrimitives.ReadInt16BigEndian(key[3..]));
}
