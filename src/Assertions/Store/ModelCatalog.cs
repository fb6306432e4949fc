using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Reliability;

namespace Trefoil.Assertions.Store;

/// <summary>The models of a store, in memory. Immutable; each is decoded by the first read that uses it.</summary>
internal sealed class ModelCatalog
{
    // Checked when a model is learned. Replication is never refused, so concurrent learning may exceed them a little.
    public const int MaxModels = 1000;
    public const int MaxBytes = 64 << 20;

    private readonly Entry[] _entries;

    private ModelCatalog(Entry[] entries) => _entries = entries;

    public static ModelCatalog Empty { get; } = new([]);

    /// <summary>Ordered by prefix.</summary>
    public IReadOnlyList<Entry> All => _entries;

    /// <summary>This catalog after some records, each of which replaces that of its prefix.</summary>
    public ModelCatalog With(IEnumerable<Record.Learned> records)
    {
        var entries = new SortedDictionary<Utf8Text, Entry>();
        Array.ForEach(_entries, entry => entries.Add(entry.Record.Prefix, entry));
        foreach (var record in records)
        {
            // A copy, since a received body is a slice of a message that may be much larger.
            entries[record.Prefix] = new Entry(record with { Body = record.Body.ToArray() });
        }

        return new([.. entries.Values.Where(entry => !entry.Record.Body.IsEmpty)]);
    }

    /// <summary>The model that was learned for exactly this prefix.</summary>
    public Entry? Find(Utf8Text prefix) => Array.Find(_entries, entry => entry.Record.Prefix == prefix);

    /// <summary>The model of the longest prefix that a subject is under.</summary>
    public LearnedModel? For(ConceptPath subject)
    {
        // The prefixes of one subject are ordered by length.
        for (var i = _entries.Length - 1; i >= 0; i--)
        {
            if (subject.IsUnder(_entries[i].Record.Prefix.Span))
            {
                return _entries[i].Model;
            }
        }

        return null;
    }

    /// <summary>Whether a model of this size fits the limits, in place of the prefix's present one.</summary>
    public bool HasRoom(Utf8Text prefix, int bytes)
    {
        var others = Array.FindAll(_entries, entry => entry.Record.Prefix != prefix);
        return others.Length < MaxModels && others.Sum(entry => (long)entry.Record.Body.Length) + bytes <= MaxBytes;
    }

    internal sealed class Entry(Record.Learned record)
    {
        public Record.Learned Record => record;

        /// <summary>Two threads may both decode it, with equal results.</summary>
        public LearnedModel Model => field ??= ReliabilityModel.TryDecode(record.Body.Span, out var model)
            ? new LearnedModel(record.Prefix, record.Version, record.At.PhysicalMs, model)
            : throw RecordLookup.Damaged(record.Key);
    }
}
