using System.Text;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>What all nodes agree on, and what follows from it here.</summary>
internal sealed partial class Catalog
{
    /// <summary>Null until the store is placed.</summary>
    public SchemaRegisters? Agreed { get; private set; }

    /// <summary>The same as <see cref="Agreed"/>, and until then only the records of continuous queries.</summary>
    public SchemaRegisters Registers { get; } = new();

    /// <summary>Everything was loaded: fields that nodes agree on stay from here on.</summary>
    public void MarkAgreed()
    {
        foreach (var agreed in Registers.Records.OfType<SchemaRecord.KeepField>())
        {
            if (Find(agreed.Database)?.Find(agreed.Policy)?.Find(agreed.Measurement)?.Find(agreed.Field) is { } field)
            {
                field.IsAgreed = field.Type == agreed.Type;
            }
        }
    }

    private void ApplyAgreed(CatalogRecord record, Memtable? memtable)
    {
        switch (record)
        {
            case CatalogRecord.Agree(var agreed):
                Registers.Merge(agreed);
                Find(agreed.Database)?.Note(agreed);
                break;
            case CatalogRecord.Advance(var position):
                Registers.Advance(position);
                break;
            case CatalogRecord.RenameConflicting(var loser) when Find(loser.Policy)?.Find(loser.Measurement) is { } holder:
                holder.RenameConflicting(loser.Field, loser.Type);
                memtable?.Forget(holder);
                break;
            case CatalogRecord.PreferPolicy(var name, var number) when Find(name) is { } database:
                database.Prefer(Find(number));
                break;
            case CatalogRecord.KeepField(var number, var name, var field, var type) when Find(number) is { } policy:
                Keep(policy.Take(Encoding.UTF8.GetBytes(name)), field, type, memtable);
                break;
            case CatalogRecord.ForgetFields(var number, var name) when Find(number)?.Find(name) is { } measurement:
                Forget(measurement);
                break;
        }
    }

    private static void Keep(Measurement measurement, string name, FieldType type, Memtable? memtable)
    {
        if (measurement.Find(name) is not { } field || field.Type != type)
        {
            field = measurement.Add(name, type);
            memtable?.Forget(measurement);
        }

        field.IsAgreed = true;
    }

    private void Forget(Measurement measurement)
    {
        if (measurement is { IsAgreed: true, IsEmpty: true })
        {
            Remove(measurement);
        }

        foreach (var field in measurement.ByNumber)
        {
            field.IsAgreed = false;
        }
    }
}
