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
            var (result, records) = mutation.Of(WithoutKnownFields(catalog, change), at);
            var hasRoom = change is StoreChange.KeepFields ? AddFields(records) : AddStatement(change, result, records);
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

    private static StoreChange WithoutKnownFields(Catalog catalog, StoreChange change)
    {
        if (change is not StoreChange.KeepFields keep)
        {
            return change;
        }

        var policy = catalog.Find(keep.Database)?.Find(keep.Policy);
        return keep with { Fields = policy is null ? [] : [.. keep.Fields.Where(IsNew)] };

        bool IsNew(NewField field) => policy.Find(field.Measurement)?.Find(field.Name) is not { IsAgreed: true };
    }

    private bool AddFields(IReadOnlyList<SchemaRecord> records)
    {
        var fits = records.Where(record => _fields.Add(SchemaKey.Of(record))).All(_entry.TryAdd);
        if (fits || _entry.IsEmpty)
        {
            Results.Add(fits ? new ChangeResult.Done() : TooLong);
        }

        return fits;
    }

    private bool AddStatement(StoreChange change, ChangeResult result, IReadOnlyList<SchemaRecord> records)
    {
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
