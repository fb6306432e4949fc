using System.Collections.Concurrent;
using System.Text;
using Trefoil.Backup.Models;
using Trefoil.Backup.Repository;
using Trefoil.Primitives;

namespace Trefoil.Backup.Runs;

/// <summary>Cuts the parts of one model into chunks.</summary>
/// <remarks>
/// A record's own hash decides whether a chunk ends after it, with a chance in proportion to its length. So a change
/// moves only the boundaries next to it, and the other chunks are found in the repository.
/// </remarks>
internal sealed class SnapshotWriter(
    ChunkUploads uploads, RateLimit limit, ProgressMeter meter, IEnumerable<ManifestPart> previous) : ISnapshotWriter
{
    private const int MaxTailBytes = 256;
    private const int MinChunkBytes = 256 << 10;
    private const int MeanChunkBytes = 1 << 20;
    private const int MaxChunkBytes = 4 << 20;

    private readonly ConcurrentDictionary<string, ManifestPart> _parts = [];
    private readonly ILookup<string, ManifestPart> _previous = previous.ToLookup(part => Convert.ToHexString(part.Note));

    /// <summary>Read them once the uploads have finished.</summary>
    public IReadOnlyList<ManifestPart> Parts =>
    [
        .. _parts.Values.OrderBy(part => part.Name, StringComparer.Ordinal)
            .Select(part => part with { Sizes = part.Chunks.Count == 0 ? null : [.. part.Chunks.Select(uploads.SizeOf)] }),
    ];

    public IPartWriter Begin(string name) => new Part(name, _parts, uploads, limit, meter);

    public IPartWriter BeginUnlimited(string name) => new Part(name, _parts, uploads, null, meter);

    public bool TryReuse(string name, ReadOnlyMemory<byte> note)
    {
        if (_previous[Convert.ToHexString(note.Span)].FirstOrDefault(part => part.Chunks.All(uploads.Has)) is not { } same)
        {
            return false;
        }

        _parts[name] = same with { Name = name };
        meter.Add(same.Items, same.Bytes);
        return true;
    }

    public void Expect(long items) => meter.Expect(items);

    private static bool EndsChunk(ReadOnlySpan<byte> record, ulong salt) =>
        (((Crc32C.Of(record) ^ salt) * 0x9E3779B97F4A7C15UL) >> 32) % (MeanChunkBytes - MinChunkBytes)
        <= (ulong)record.Length;

    private sealed class Part(
        string name, ConcurrentDictionary<string, ManifestPart> parts, ChunkUploads uploads, RateLimit? limit,
        ProgressMeter meter)
        : IPartWriter
    {
        private readonly List<string> _chunks = [];
        private readonly List<IReadOnlyList<NameRange>> _contents = [];
        private readonly Dictionary<string, (byte[] First, byte[] Last)> _names = [];
        private ByteWriter _open = new();
        private long _items;
        private long _bytes;
        private bool _isEnded;

        public void Describe(string database, ReadOnlySpan<byte> name)
        {
            if (!_names.TryGetValue(database, out var range))
            {
                _names[database] = (name.ToArray(), name.ToArray());
            }
            else if (name.SequenceCompareTo(range.Last) > 0)
            {
                _names[database] = range with { Last = name.ToArray() };
            }
            else if (name.SequenceCompareTo(range.First) < 0)
            {
                _names[database] = range with { First = name.ToArray() };
            }
        }

        public async ValueTask AddAsync(ReadOnlyMemory<byte> record, long items, CancellationToken cancellation)
        {
            _open.Bytes(record.Span);
            (_items, _bytes) = (_items + items, _bytes + record.Length);
            meter.Add(items, record.Length);
            var isBoundary = _open.Length >= MinChunkBytes && EndsChunk(record.Span, uploads.BoundarySalt);
            if (isBoundary || _open.Length >= MaxChunkBytes)
            {
                await CutAsync(cancellation);
            }

            await (limit?.WaitAsync(record.Length, cancellation) ?? Task.CompletedTask);
        }

        public async Task CompleteAsync(ReadOnlyMemory<byte> note, CancellationToken cancellation)
        {
            if (_open.Length > MaxTailBytes)
            {
                await CutAsync(cancellation);
            }

            parts[name] = new(name, _items, _bytes, note.ToArray(), _chunks, _open.ToArray())
            {
                Contents = _contents.Exists(ranges => ranges.Count > 0) ? _contents : null,
            };
            _isEnded = true;
        }

        public ValueTask DisposeAsync()
        {
            if (!_isEnded)
            {
                _isEnded = true;
                meter.Add(-_items, -_bytes);
            }

            return ValueTask.CompletedTask;
        }

        public async Task CutAsync(CancellationToken cancellation)
        {
            if (_open.Length == 0)
            {
                return;
            }

            _chunks.Add(await uploads.AddAsync(_open.WrittenMemory, cancellation));
            _contents.Add([.. _names.Select(each => new NameRange(
                each.Key, Encoding.UTF8.GetString(each.Value.First), Encoding.UTF8.GetString(each.Value.Last)))]);
            _names.Clear();
            _open = new();
        }
    }
}
