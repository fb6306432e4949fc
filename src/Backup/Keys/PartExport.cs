using System.Buffers.Binary;
using System.Collections.Concurrent;
using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>Reads the slots of one part out of a cluster.</summary>
/// <param name="link">The cluster.</param>
/// <param name="slots">The part's slots.</param>
/// <param name="part">Takes the records; null if only the digest is wanted.</param>
/// <param name="tally">Counts or hashes them.</param>
/// <param name="cancellation">Ends the work.</param>
internal sealed class PartExport(
    IClusterLink link, SlotRange slots, IPartWriter? part, KeyTally tally, CancellationToken cancellation)
{
    private readonly ByteWriter _record = new();
    private readonly List<PartRun> _runs = [];

    public IReadOnlyList<PartRun> Runs => _runs;

    /// <summary>Of the keys that clients see.</summary>
    public ModelDigest Digest { get; private set; }

    /// <summary>The newest record of this shard's log that a copy has.</summary>
    public LogPosition NewestOf(NodeId shard) => _runs.Where(run => run.Section?.Shard == shard)
        .Select(run => new LogPosition(run.Section!.Epoch, run.Section.Positions[^1]))
        .Aggregate(default(LogPosition), LogPosition.Later);

    /// <summary>For a part of one table: the digest of this shard's copy.</summary>
    public Task<ModelDigest> DigestOfAsync(NodeId shard) => link.RetryAsync(
        async topology =>
        {
            await CopyAsync(topology, topology.PrimaryOf(shard) ?? throw Moved(slots.Start), slots, mustOwn: false);
            return tally.Take();
        },
        cancellation);

    /// <summary>Copies each slot from its owner and then from its importers, so that no moving key is missed.</summary>
    public async Task CopyServedAsync()
    {
        for (var slot = slots.Start; slot <= slots.End;)
        {
            slot = await link.RetryAsync(topology => CopyServedAsync(topology, slot), cancellation);
        }
    }

    /// <summary>Copies the slots from the shards that did not serve them: a slot may be on its way there.</summary>
    /// <param name="silent">Shards without slots that did not answer, and are not asked again.</param>
    public async Task CopyOthersAsync(ConcurrentDictionary<NodeId, bool> silent)
    {
        var shards = await link.RetryAsync(
            topology => Task.FromResult(topology.Primaries().Select(KeyCallNames.ShardOf).ToArray()), cancellation);
        foreach (var shard in shards)
        {
            var isCopied = new bool[slots.Count];
            foreach (var section in _runs.Select(run => run.Section).Where(section => section?.Shard == shard))
            {
                isCopied.AsSpan(section!.First - slots.Start, section.Positions.Count).Fill(true);
            }

            for (var at = Array.IndexOf(isCopied, false); at >= 0;)
            {
                var end = Array.IndexOf(isCopied, true, at) is >= 0 and var copied ? copied : slots.Count;
                var wanted = new SlotRange(slots.Start + at, slots.Start + end - 1);
                var next = await link.RetryAsync(
                    topology => CopyOtherAsync(topology, shard, wanted, silent), cancellation);
                at = Array.IndexOf(isCopied, false, next - slots.Start);
            }
        }
    }

    private static Header Parse(ReadOnlyMemory<byte> answer, SlotRange wanted)
    {
        var reader = new ByteReader(answer.Span);
        var section = SlotSection.Read(ref reader);
        var importers = new NodeId[reader.Count(Topology.MaxNodes)];
        for (var i = 0; i < importers.Length; i++)
        {
            importers[i] = reader.Node();
        }

        var file = reader.Varint();
        KeyMessages.RequireAnswer(!reader.Failed && section.First == wanted.Start && section.Last <= wanted.End);
        return new Header(section, importers, file, answer[^reader.Remaining..]);
    }

    private static BackupFailure Moved(int slot) =>
        new($"Slot {slot} keeps moving while it is copied.") { IsTransient = true };

    /// <summary>Returns the next slot.</summary>
    private async Task<int> CopyServedAsync(Topology topology, int slot)
    {
        if (topology.OwnerOfTable(slot) is not { } owner)
        {
            return slot + 1;
        }

        var first = _runs.Count;
        var copy = await CopyAsync(topology, owner, slots with { Start = slot }, mustOwn: true);
        var digest = tally.Take();
        foreach (var shard in copy.Importers)
        {
            var importer = topology.PrimaryOf(shard) ?? throw Moved(slot);
            var moved = await CopyAsync(topology, importer, new SlotRange(slot, slot), mustOwn: false);
            digest = moved.Section.Role != SlotRole.None && moved.Importers.Length == 0
                ? KeyTally.Sum(digest, tally.Take()) : throw Moved(slot);
        }

        for (var run = first; run < _runs.Count; run++)
        {
            _runs[run] = _runs[run] with { IsServed = true };
        }

        Digest = KeyTally.Sum(Digest, digest);
        return copy.Section.Last + 1;
    }

    /// <summary>Returns the next slot.</summary>
    private async Task<int> CopyOtherAsync(
        Topology topology, NodeId shard, SlotRange wanted, ConcurrentDictionary<NodeId, bool> silent)
    {
        if (topology.PrimaryOf(shard) is { } primary && (!silent.ContainsKey(shard) || topology.HasSlots(primary)))
        {
            try
            {
                return (await CopyAsync(topology, primary, wanted, mustOwn: false)).Section.Last + 1;
            }
            catch (BackupFailure failure) when (failure.IsTransient && !topology.HasSlots(primary))
            {
                silent[shard] = true;
            }
        }

        return slots.End + 1;
    }

    private async Task<Header> CopyAsync(Topology topology, NodeRecord node, SlotRange wanted, bool mustOwn)
    {
        var request = KeyMessages.Request();
        request.Node(KeyCallNames.ShardOf(node));
        request.Varint(topology.Version);
        request.Varint((ulong)wanted.Start);
        request.Varint((ulong)wanted.End);
        request.Bool(mustOwn);
        var header = Parse(await link.AskAsync(node, KeyCallNames.Export, request, cancellation), wanted);
        tally.Take();
        _runs.Add(new PartRun(0, null, IsServed: false));
        KeyMessages.RequireAnswer(await AddAsync(header.Frames, header.Section, mustOwn) == header.Frames.Length);
        var pending = new ByteWriter();
        for (var offset = 0L; header.File != 0;)
        {
            request = KeyMessages.Request();
            request.Varint(header.File);
            request.Varint((ulong)offset);
            var page = await link.AskAsync(node, KeyCallNames.Held, request, cancellation);
            if (page.IsEmpty)
            {
                break;
            }

            offset += page.Length;
            pending.Raw(page.Span);
            if (await AddAsync(pending.WrittenMemory, header.Section, mustOwn) is > 0 and var taken)
            {
                var rest = pending.Written[taken..].ToArray();
                pending.Clear();
                pending.Raw(rest);
            }
        }

        KeyMessages.RequireAnswer(pending.Length == 0);
        _runs[^1] = _runs[^1] with { Section = header.Section };
        return header;
    }

    /// <summary>Takes the frames that are whole, and returns their length.</summary>
    private async Task<int> AddAsync(ReadOnlyMemory<byte> frames, SlotSection section, bool mustOwn)
    {
        var (at, records) = (0, 0);
        while (frames.Length - at - sizeof(uint) is >= 0 and var left
            && BinaryPrimitives.ReadUInt32LittleEndian(frames.Span[at..]) is var length && length <= left)
        {
            var record = frames.Slice(at + sizeof(uint), (int)length);
            var keys = tally.Add(record.Span);
            if (part is not null)
            {
                _record.Clear();
                _record.Byte(PartNote.Version);
                _record.Raw(record.Span);
                await part.AddAsync(
                    _record.WrittenMemory, mustOwn || section.Role == SlotRole.Importer ? keys : 0, cancellation);
            }

            (at, records) = (at + sizeof(uint) + record.Length, records + 1);
        }

        _runs[^1] = _runs[^1] with { Records = _runs[^1].Records + records };
        return at;
    }

    private sealed record Header(SlotSection Section, NodeId[] Importers, ulong File, ReadOnlyMemory<byte> Frames);
}
