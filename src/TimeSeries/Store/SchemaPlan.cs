using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>Turns as many waiting changes as possible into one entry of the schema log. It applies nothing.</summary>
/// <remarks>New fields share an entry. A statement that changes something gets one of its own.</remarks>
internal sealed class SchemaPlan
{
    private static readonly ChangeResult TooLong = new ChangeResult.Refused(
        $"names and conditions are longer than the {SchemaLog.MaxEntryBytes} bytes of one message between nodes");

    private readonly SchemaEntry _entry = new();
    private readonly HashSet<SchemaKey> _fields = [];
    private bool _repeatsCreate;

    public SchemaPlan(Catalog catalog, SchemaMutation mutation, IReadOnlyList<StoreChange> changes, HybridTime at)
    {
        foreach (var change in changes)
        {
            var hasRoom = change is StoreChange.KeepFields keep
                ? AddFields(NewFields(catalog, keep).SelectMany(fields => mutation.Of(fields, at).Records))
                : AddStatement(change, mutation.Of(change, at));
            if (!hasRoom)
            {
                break;
            }
        }
    }

    /// <summary>The results of the first changes, once the entry is committed. The others need another plan.</summary>
    public List<ChangeResult> Results { get; } = [];

    /// <summary>A repeated CREATE commits an empty entry, so that a delayed drop finds its index outdated.</summary>
    public bool NeedsCommit => !_entry.IsEmpty || _repeatsCreate;

    /// <summary>The database in which the last change names the default policy; null if it names none.</summary>
    public string? NewDefaultIn { get; private set; }

    public byte[] Encode() => _entry.ToArray();

    /// <summary>One change for each measurement, so that only those that fit into the entry get records.</summary>
    private static IEnumerable<StoreChange> NewFields(Catalog catalog, StoreChange.KeepFields keep)
    {
        var policy = catalog.Find(keep.Database)?.Find(keep.Policy);
        return policy is null ? [] : keep.Fields.Where(IsNew).GroupBy(field => field.Measurement)
            .Select(fields => keep with { Fields = [.. fields] });

        bool IsNew(NewField field) => policy.Find(field.Measurement)?.Find(field.Name) is not { IsAgreed: true };
    }

    private bool AddFields(IEnumerable<SchemaRecord> records)
    {
        var fits = records.Where(record => _fields.Add(SchemaKey.Of(record))).All(_entry.TryAdd);
        if (fits || _entry.IsEmpty)
        {
            Results.Add(fits ? new ChangeResult.Done() : TooLong);
        }

        return fits;
    }

    private bool AddStatement(StoreChange change, (ChangeResult, IReadOnlyList<SchemaRecord>) planned)
    {
        var (result, records) = planned;
        if (records.Count == 0)
        {
            _repeatsCreate |= result is ChangeResult.Done && !change.FencesWrites;
            Results.Add(result);
            return true;
        }

        if (!_entry.IsEmpty)
        {
            return false;
        }

        if (!records.All(_entry.TryAdd))
        {
            _entry.Clear();
            result = TooLong;
        }
        else if (change is StoreChange.CreatePolicy or StoreChange.AlterPolicy)
        {
            NewDefaultIn = records.OfType<SchemaRecord.PreferPolicy>().FirstOrDefault()?.Database;
        }

        Results.Add(result);
        return false;
    }
}
