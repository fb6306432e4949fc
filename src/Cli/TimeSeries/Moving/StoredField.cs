namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>A field on one side of an import, and the name that its values have at the source.</summary>
internal readonly record struct StoredField(FieldKey Field, string Origin)
{
    public static List<StoredField> AtSource(List<FieldKey> fields) =>
        fields.ConvertAll(key => new StoredField(key, key.Name));
}
