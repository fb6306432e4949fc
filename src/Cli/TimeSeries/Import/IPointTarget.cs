namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Where the points of a measurement go: to a server, or into a file.</summary>
internal interface IPointTarget
{
    /// <summary>Takes a point in line protocol, without its line end.</summary>
    Task AddAsync(ReadOnlySpan<byte> point);

    /// <summary>Some points are left out.</summary>
    void Refuse(string why);
}
