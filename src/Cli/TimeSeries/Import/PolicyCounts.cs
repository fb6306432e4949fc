namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Numbers of field values in one policy: a row of the closing table.</summary>
internal sealed record PolicyCounts(string Database, string Policy)
{
    public long Source { get; set; }

    public long Target { get; set; }

    /// <summary>Added up by field and period, so that a surplus elsewhere does not hide it.</summary>
    public long Missing { get; set; }

    public long Sent { get; set; }

    /// <summary>Too old for the target's policy, and not part of <see cref="Source"/>.</summary>
    public long Expired { get; set; }
}
