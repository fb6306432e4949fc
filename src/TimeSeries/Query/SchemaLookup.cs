using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>Asks the peers for a database or retention policy that a request names and this node lacks.</summary>
/// <remarks>A change is acknowledged without the nodes that are slow, so a live node may not have it yet. Each method
/// returns false if it remains unknown whether the name exists. Otherwise the request goes on as usual.</remarks>
internal sealed class SchemaLookup(TimeSeriesStore store)
{
    public const string Unconfirmed = "this node does not know the database or retention policy, and a majority of the "
        + "nodes cannot be reached: nothing was changed, repeat it later";

    /// <summary>Fetches the peers' schema. False if that needs a majority and has none; null without peers.</summary>
    public Func<Task<bool>>? Refresh { get; set; }

    /// <summary>An empty <paramref name="policy"/> means the default.</summary>
    public async Task<bool> AwaitAsync(string database, string policy) =>
        Refresh is null || !Lacks(database, policy) || await Refresh() || !Lacks(database, policy);

    public async Task<bool> AwaitAsync(Statement statement, QueryRequest request) =>
        Refresh is null || !Lacks(statement, request) || await Refresh() || !Lacks(statement, request);

    private static string Either(string named, string otherwise) => named.Length > 0 ? named : otherwise;

    /// <summary>CREATE and ALTER always catch up, and DROP DATABASE also drops what this node does not know.</summary>
    private bool Lacks(Statement statement, QueryRequest request) => statement switch
    {
        Statement.Select select => select.Sources.Any(source => Lacks(source, request))
            || (select.Target is { } target && Lacks(target, request)),
        Statement.Explain explain => Lacks(explain.Query, request),
        Statement.ShowSchema { Kind: SchemaKind.FieldKeys } show => LacksPolicyOf(show, request),
        Statement.ShowSchema show => Lacks(Either(show.Database, request.Database)),
        Statement.ShowPolicies show => Lacks(Either(show.Database, request.Database)),
        Statement.Delete or Statement.DropMeasurement => Lacks(request.Database),
        Statement.DropPolicy drop => Lacks(drop.Database, drop.Name),
        Statement.DropContinuous drop => Lacks(drop.Database),
        Statement.Foreign { Command: { Verb: UserVerb.Grant } grant } => Lacks(grant.Database),
        _ => false,
    };

    private bool Lacks(Source source, QueryRequest request) => source is Source.Measurement named
        ? Lacks(Either(named.Database, request.Database), Either(named.Policy, request.Policy))
        : Lacks(((Source.Subquery)source).Select, request);

    private bool LacksPolicyOf(Statement.ShowSchema show, QueryRequest request) =>
        show.Sources.OfType<Source.Measurement>().Select(source => source.Policy).DefaultIfEmpty("")
            .Any(policy => Lacks(Either(show.Database, request.Database), Either(policy, request.Policy)));

    private bool Lacks(string database, string policy) =>
        database.Length > 0 && store.Find(database, policy, out _) is null;

    private bool Lacks(string database) =>
        database.Length > 0 && store.Find(database, "", out var missing) is null && missing is WriteResult.NoDatabase;
}
