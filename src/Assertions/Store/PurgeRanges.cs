using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>Where the store's files may still have the content of redacted and dropped claims. Any thread.</summary>
/// <remarks>The ranges contain subjects, so they are never stored. A purge that a restart interrupts rewrites all.</remarks>
internal sealed class PurgeRanges
{
    private const int MostRanges = 4096;

    /// <summary>These tables have subjects in no order: the trees' samples, and the index of contested keys.</summary>
    private static readonly KeyRange[] Unordered =
    [
        new([StoreKeys.Trees], [StoreKeys.Trees, StoreKeys.TreeJournal]),
        new([ContestedKeys.Progress], [ContestedKeys.Redacted + 1]),
    ];

    private readonly ByteWriter _key = new();
    private SortedDictionary<string, KeyRange>? _ranges = new(StringComparer.Ordinal);

    public void Add(Record.Claim removed)
    {
        lock (_key)
        {
            _ranges = _ranges?.Count < MostRanges ? _ranges : null;
            if (_ranges is null)
            {
                return;
            }

            var fields = ClaimFields.Read(removed.Body.Span);
            Add([StoreKeys.Subjects, .. fields.Subject, 0], [StoreKeys.Subjects, .. fields.Subject, 1]);
            Add([StoreKeys.Updates, .. fields.Subject, 0], [StoreKeys.Updates, .. fields.Subject, 1]);
            AddKey(StoreKeys.Id(_key, removed.Id));
            for (var i = 0; i < fields.ParentCount; i++)
            {
                AddKey(StoreKeys.Link(_key, fields.ParentId(i), removed.Id));
            }
        }
    }

    public void AddAll()
    {
        lock (_key)
        {
            _ranges = null;
        }
    }

    /// <summary>Removes and returns the ranges; null stands for the whole store.</summary>
    public List<KeyRange>? Take()
    {
        lock (_key)
        {
            var taken = _ranges;
            _ranges = new(StringComparer.Ordinal);
            return taken is null ? null : [.. taken.Values, .. Unordered];
        }
    }

    private void AddKey(ReadOnlySpan<byte> key) => Add([.. key[..^1]], [.. key]);

    private void Add(byte[] first, byte[] last) => _ranges![Convert.ToHexString(last)] = new(first, last);
}
