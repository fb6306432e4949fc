using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>A database to be restored. <paramref name="Default"/> is empty if it has no default policy.</summary>
internal sealed record DatabaseSettings(string Name, string Default, IReadOnlyList<RetentionPolicy> Policies)
{
    public static DatabaseSettings Read(ref ByteReader reader) => new(
        reader.Text(CatalogRecord.MaxName), reader.Text(CatalogRecord.MaxName),
        BackupMessage.ReadAll(ref reader, RetentionPolicy.Read));

    public void Write(ByteWriter writer)
    {
        writer.Text(Name);
        writer.Text(Default);
        foreach (var policy in Policies)
        {
            policy.Write(writer);
        }
    }

    /// <summary>The statements that make it. They can be repeated after an interruption.</summary>
    public IEnumerable<StoreChange> Changes(bool exists)
    {
        // A database is created with a default policy, and only dropping that policy leaves it without one.
        var temporary = new RetentionPolicy("restoring");
        while (Policies.Any(policy => policy.Name == temporary.Name))
        {
            temporary = new(temporary.Name + "_");
        }

        if (!exists)
        {
            yield return new StoreChange.CreateDatabase(Name, Default.Length > 0 ? Policies[0] : temporary);
        }

        foreach (var policy in Policies)
        {
            yield return new StoreChange.CreatePolicy(Name, policy, MakeDefault: policy.Name == Default);
        }

        if (Default.Length == 0)
        {
            yield return new StoreChange.DropPolicy(Name, temporary.Name);
        }
    }
}
