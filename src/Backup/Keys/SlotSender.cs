using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>Sends slots to their owners in batches. The records of a slot come one after the other.</summary>
/// <remarks>
/// Each slot starts with a record that empties it, so a batch that starts with a slot can be sent twice. The middle of
/// a slot cannot, since it may append to a list: if its outcome is unknown, <see cref="IsBroken"/> says so.
/// </remarks>
internal sealed class SlotSender(IClusterLink link, long horizonMs, Action<long> stored, CancellationToken cancellation)
{
    private const int BatchBytes = 1 << 20;
    private const int MaxRequestBytes = KeyMessages.MaxRequestBytes;

    private readonly KeyTally _tally = new(horizonMs);
    private readonly EffectWriter _clear = new();
    private readonly ByteWriter _frames = new();
    private readonly List<(int Slot, int Start, int Keys, bool BeginsSlot)> _records = [];
    private int _slot = -1;

    /// <summary>A slot may be half written, and has to be sent again from its start.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>The shard that gets the records; null for the owner of each.</summary>
    public NodeId? Shard { get; init; }

    public ModelDigest TakeDigest() => _tally.Take();

    /// <summary>An empty record only empties the slot.</summary>
    public async ValueTask AddAsync(int slot, ReadOnlyMemory<byte> record)
    {
        if (slot != _slot ? _frames.Length >= BatchBytes : _frames.Length + record.Length > MaxRequestBytes)
        {
            await FlushAsync();
        }

        if (slot != _slot)
        {
            _clear.Clear();
            _clear.Begin(_slot = slot, EffectKind.ClearSlot, default);
            Append(_clear.Written, 0, beginsSlot: true);
        }

        if (!record.IsEmpty)
        {
            Append(record.Span, _tally.Add(record.Span), beginsSlot: false);
        }
    }

    public async Task FlushAsync()
    {
        for (var next = 0; next < _records.Count;)
        {
            var count = await link.RetryAsync(topology => SendAsync(topology, next), cancellation);
            stored(_records.Skip(next).Take(count).Sum(record => (long)record.Keys));
            next += count;
        }

        _frames.Clear();
        _records.Clear();
    }

    private void Append(ReadOnlySpan<byte> record, int keys, bool beginsSlot)
    {
        _records.Add((_slot, _frames.Length, keys, beginsSlot));
        _frames.UInt32((uint)record.Length);
        _frames.Raw(record);
    }

    private NodeRecord? OwnerOf(Topology topology, int slot) =>
        Shard is { } shard ? topology.PrimaryOf(shard) : topology.OwnerOfTable(slot);

    private int StartOf(int record) => record < _records.Count ? _records[record].Start : _frames.Length;

    /// <summary>Sends records from this one on to its owner, and returns how many were stored.</summary>
    private async Task<int> SendAsync(Topology topology, int first)
    {
        var (slot, start, _, beginsSlot) = _records[first];
        var owner = OwnerOf(topology, slot) ?? throw KeyMessages.Unowned(slot);
        var end = first + 1;
        while (end < _records.Count && OwnerOf(topology, _records[end].Slot)?.Id == owner.Id
            && StartOf(end + 1) - start <= MaxRequestBytes)
        {
            end++;
        }

        var request = await link.CarryAsync(owner, _frames.WrittenMemory[start..StartOf(end)], cancellation);
        try
        {
            var count = KeyMessages.NumberIn(await link.AskAsync(owner, KeyCallNames.Import, request, cancellation));
            KeyMessages.RequireAnswer(count > 0 && count <= (ulong)(end - first));
            return (int)count;
        }
        catch (BackupFailure failure) when (failure is { IsTransient: true, Status: not (421 or 429) } && !beginsSlot)
        {
            IsBroken = true;
            throw new BackupFailure(failure.Message, failure);
        }
    }
}
