using System.Runtime.CompilerServices;
using Trefoil.Http;
using Trefoil.Rpc.Barriers;
using Trefoil.TimeSeries.Downsampling;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Service;

/// <summary>Runs queries on one store, any number at a time, each on its caller's thread.</summary>
/// <param name="store">The store to read.</param>
/// <param name="change">Applies a change and completes when it is durable; see
/// <see cref="TimeSeriesPump.ChangeAsync"/>.</param>
/// <param name="schemaCheck">Brings the schema up to date.</param>
/// <param name="limits">Resource limits per statement.</param>
/// <param name="clock">The source of now().</param>
/// <param name="cluster">Reads the other nodes' points.</param>
internal sealed class QueryEngine(
    TimeSeriesStore store, Func<StoreChange, Task<ChangeResult>> change, ISchemaCheck schemaCheck, QueryLimits limits,
    TimeProvider clock, Gatherer cluster)
{
    private const long NsPerTick = 100;

    /// <summary>A smaller streamed reply is sent in one piece, so that an error comes without any rows.</summary>
    private const long FirstPieceBytes = 1 << 20;

    /// <summary>Each garbage collection copies the piece that a query is filling.</summary>
    private const long LaterPieceBytes = 64 << 10;

    private const int BytesPerSeries = 160;

    /// <summary>The queries that run now.</summary>
    public RunningQueries Running => cluster.Running;

    /// <summary>Stores the output of SELECT INTO; null if writing is not possible.</summary>
    internal PointSink? Sink { get; set; }

    /// <summary>For writes and remote reads too.</summary>
    internal SchemaLookup Lookup { get; } = new(store) { Refresh = schemaCheck.RefreshAsync };

    /// <summary>Runs statements from <see cref="ParsedQuery.Parse"/> in order. The first failure ends the query, and
    /// the rest get "not executed". <paramref name="cancel"/> fires when the client disconnects or the server
    /// stops.</summary>
    /// <returns>With <see cref="QueryRequest.ChunkRows"/>, chunks as they are computed; otherwise one result per
    /// statement.</returns>
    public async IAsyncEnumerable<QueryResult> RunAsync(
        IReadOnlyList<Statement> statements, QueryRequest request, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        using var running = Running.Add(request, limits.Timeout, cancel);
        var failed = false;
        for (var id = 0; id < statements.Count; id++)
        {
            if (failed)
            {
                yield return new QueryResult(id, [], "not executed");
                continue;
            }

            // This resumes on the query's own thread, because a SELECT computes on its caller's.
            var knowsNames =
                await Lookup.AwaitAsync(statements[id], request) && await AwaitPoliciesAsync(statements[id], request);
            if (!knowsNames && !request.IsLocal)
            {
                failed = true;
                yield return new QueryResult(id, [], SchemaLookup.Unconfirmed)
                {
                    IsUnconfirmed = ReadsPoints(statements[id]) || statements[id] is Statement.ShowPolicies,
                };
                continue;
            }

            using var budget = new Budget(limits, running.Token) { Random = new((ulong)(clock.GetTimestamp() + id)) };
            var (run, refusal) = await AdmitAsync(statements[id], request, budget, running.Token);
            var results = refusal is not null ? [refusal.ToResult()] : statements[id] switch
            {
                Statement.Select { Target: null } select => Select(select, run),
                Statement.Select select => Into(select, run),
                var other => [await OtherAsync(other, run, running).ConfigureAwait(false)],
            };
            foreach (var result in Guarded(results, running))
            {
                failed |= result.Error is not null;
                yield return result with { StatementId = id, Warning = result.Error is null ? run.Warning : null };
            }
        }
    }

    /// <summary>Reads points without InfluxQL, listed and limited like a statement. Returns an error or null.</summary>
    /// <remarks>The last argument of <paramref name="read"/> gives the warning on what was read so far.</remarks>
    internal async Task<QueryFailure?> ReadAsync(
        QueryRequest request, Func<IPoints, Budget, Func<string?>, Task> read, CancellationToken cancel)
    {
        using var running = Running.Add(request, limits.Timeout, cancel);
        using var budget = new Budget(limits, running.Token);
        var (run, refusal) = await AdmitAsync(statement: null, request, budget, running.Token);
        if (refusal is not null)
        {
            return refusal;
        }

        using var reader = store.Read();
        try
        {
            await read(PointsOf(reader, run), budget, () => run.Warning);
            return null;
        }
        catch (QueryFailure failure)
        {
            return failure;
        }
        catch (OperationCanceledException) when (running.Reason is { } reason)
        {
            return new(reason);
        }
    }

    /// <summary>Brings an ordered schema up to date for a read. Returns the warning if it may still be outdated.</summary>
    /// <param name="rule">What the client asks for; null if the read can take no marked answer.</param>
    internal async Task<(string? Warning, QueryFailure? Refusal)> ConfirmSchemaAsync(ReadRule? rule)
    {
        var barriers = cluster.Barriers;
        var isStrict = rule?.AllowsMark(barriers.AllowsStaleReads) != true;
        var confirmation = isStrict
            ? barriers.RepeatWhileStartingAsync(_ => AskAsync(), isCurrent => isCurrent, BarrierDriver.StrictWait)
            : AskAsync();
        if (await confirmation.ConfigureAwait(false))
        {
            return default;
        }

        var refusal = IncompleteAnswer.RefusalOf(hasTimedOut: false, mayBeStale: rule is not null);
        return isStrict ? (null, new(refusal) { IsUnconfirmed = true }) : (IncompleteAnswer.Warning, null);

        Task<bool> AskAsync() => schemaCheck.Confirm(isStrict) ?? Task.FromResult(true);
    }

    private static bool ReadsPoints(Statement? statement) =>
        statement is null or Statement.Select or Statement.ShowSchema or Statement.Explain;

    /// <summary>Fetches the peers' schema if DELETE or SHOW names a policy that this node lacks.</summary>
    private Task<bool> AwaitPoliciesAsync(Statement statement, QueryRequest request)
    {
        (string Database, IReadOnlyList<Source> Sources) named = statement switch
        {
            Statement.Delete delete => ("", delete.Sources),
            Statement.ShowSchema { Scope.Policy: { } one } on => (on.Database, [new Source.Measurement("", one, "")]),
            Statement.ShowSchema show => (show.Database, show.Sources),
            _ => ("", []),
        };
        var implied = named.Database.Length > 0 ? named.Database : request.Database;
        foreach (var source in named.Sources.OfType<Source.Measurement>())
        {
            var database = source.Database.Length > 0 ? source.Database : implied;
            var isQualified = source.Database.Length > 0 || source.Policy.Length > 0;
            if (isQualified && store.Find(database, source.Policy, out _) is null)
            {
                return Lookup.AwaitAsync(database, source.Policy);
            }
        }

        return Task.FromResult(true);
    }

    /// <summary>A failure becomes the last result.</summary>
    private static IEnumerable<QueryResult> Guarded(IEnumerable<QueryResult> results, RunningQuery running)
    {
        using var next = results.GetEnumerator();
        while (true)
        {
            QueryResult result;
            try
            {
                if (!next.MoveNext())
                {
                    yield break;
                }

                result = next.Current;
            }
            catch (QueryFailure failure)
            {
                result = failure.ToResult();
            }
            catch (OperationCanceledException) when (running.Reason is { } reason)
            {
                result = new QueryResult(0, [], reason);
            }

            yield return result;
            if (result.Error is not null)
            {
                yield break;
            }
        }
    }

    private IEnumerable<QueryResult> Select(Statement.Select select, Run run)
    {
        var (request, budget, _) = run;
        using var reader = store.Read();
        var points = PointsOf(reader, run);
        var plan = new Planner(points, request, NowNs(), budget).Plan(select);
        using var memory = new Lease(budget);
        IReadOnlyList<string> columns = [plan.TimeColumn, .. plan.Columns];
        var (piece, row, last) = (new List<ResultSeries>(), new Cell[columns.Count], default(Group));
        var (pieceBytes, isPooled) = (FirstPieceBytes, request.IsStreamed);
        foreach (var (group, rows) in new SelectRunner(plan, points, budget).Run())
        {
            for (var i = 0; i < rows.Count; i++, last = group)
            {
                // // Whether a group continues is known only when its next part arrives.
                var continues = ReferenceEquals(group, last);
                if (piece.Count > 0 && (request.ChunkRows > 0
                    ? !continues || piece[0].Count == request.ChunkRows
                    : request.IsStreamed && memory.Bytes >= pieceBytes))
                {
                    piece[^1].IsPartial = continues;
                    yield return new QueryResult(0, piece, IsPartial: true);
                    (piece, pieceBytes) = ([], LaterPieceBytes);
                    memory.Clear();
                }

                if (!continues || piece.Count == 0)
                {
                    memory.Take(BytesPerSeries);
                    piece.Add(new(group.Name, columns) { Tags = group.Tags, Zone = plan.Zone, IsPooled = isPooled });
                    if (isPooled)
                    {
                        memory.Own(piece[^1]);
                    }
                }

                row[0] = Cell.At(rows.Times[i]);
                rows[i].CopyTo(row.AsSpan(1));
                memory.Take(ResultSeries.BytesOf(row));
                piece[^1].Add(row);
            }
        }

        yield return new QueryResult(0, piece);
    }

    private IEnumerable<QueryResult> Into(Statement.Select select, Run run)
    {
        using var reader = store.Read();
        var sink = Sink ?? throw new QueryFailure("SELECT INTO needs a server that takes writes");
        yield return SelectInto.Run(select, PointsOf(reader, run), run.Request, NowNs(), run.Budget, sink);
    }

    private async Task<QueryResult> OtherAsync(Statement statement, Run run, RunningQuery running)
    {
        try
        {
            if (statement is Statement.Foreign { Command: { } command } && run.Request.Users is { } users)
            {
                return await users(command, running.Token).ConfigureAwait(false);
            }

            var isProvisional = !await ConfirmForChangeAsync(statement).ConfigureAwait(false)
                && await LacksMajorityAsync(statement).ConfigureAwait(false)
                && statement is not Statement.WritePolicy { IsNew: false };
            var (result, wanted) = Other(statement, run);
            wanted = wanted is null ? null : wanted with { IsProvisional = isProvisional };
            return wanted is null ? result : new QueryResult(0, [], (await change(wanted).ConfigureAwait(false) as ChangeResult.Refused)?.Error);
        }
        catch (QueryFailure failure)
        {
            return failure.ToResult();
        }
        catch (OperationCanceledException) when (running.Reason is { } reason)
        {
            return new QueryResult(0, [], reason);
        }
    }

    /// <summary>Brings an ordered schema up to date for a change that depends on it. False if there is none.</summary>
    private async Task<bool> ConfirmForChangeAsync(Statement statement)
    {
        var isChange = statement is Statement.CreateDatabase or Statement.WritePolicy or Statement.DropPolicy
            or Statement.CreateContinuous;
        if (!isChange || schemaCheck.Confirm(isStrict: true) is not { } confirmation)
        {
            return false;
        }

        return await confirmation.ConfigureAwait(false)
            ? true
            : throw new QueryFailure(SchemaCoordinator.NoMajority.Error);
    }

    /// <summary>CREATE and ALTER depend on the current schema, and this node may have missed changes to it.</summary>
    private async Task<bool> LacksMajorityAsync(Statement statement) =>
        statement is Statement.CreateDatabase or Statement.WritePolicy or Statement.CreateContinuous
        && await schemaCheck.CatchUpAsync().ConfigureAwait(false) switch
        {
            (HasMajority: false, NeedsMajority: true) => throw new QueryFailure(SchemaCoordinator.NoMajority.Error),
            var (hasMajority, _) => !hasMajority,
        };

    /// <summary>Returns a statement's result, or the change that it requests.</summary>
    private (QueryResult Result, StoreChange? Wanted) Other(Statement statement, Run run)
    {
        var (request, budget, _) = run;
        using var reader = store.Read();
        var schema = new SchemaQueries(reader, PointsOf(reader, run), request, budget);
        IReadOnlyList<ResultSeries> series;
        switch (statement)
        {
            case Statement.ShowDatabases:
                series = [schema.Databases()];
                break;
            case Statement.ShowPolicies policies:
                series = [schema.Policies(policies)];
                break;
            case Statement.ShowSchema show:
                series = [.. schema.Run(show, NowNs())];
                break;
            case Statement.Explain explain:
                var points = PointsOf(reader, run);
                var planner = new Planner(points, request, NowNs(), budget);
                series = [new QueryPlans(points, budget, clock).Explain(explain, planner)];
                break;
            case Statement.ShowContinuous show:
                series = [.. ContinuousStatements.Show(show, reader, store.ContinuousQueries, request, NowNs())];
                break;
            case Statement.CreateContinuous create:
                return (new QueryResult(0, []), ContinuousStatements.Create(create, reader, request, NowNs(), budget));
            case Statement.DropContinuous drop:
                return (new QueryResult(0, []), new StoreChange.DropQuery(drop.Database, drop.Name));
            case Statement.CreateDatabase or Statement.WritePolicy or Statement.DropPolicy:
                run.Remark = PolicyStatements.RemarkOn(statement, cluster.Copies);
                return (new QueryResult(0, []), PolicyStatements.Of(statement, reader));
            case Statement.ShowQueries:
                series = [request.IsLocal ? Running.Show() : cluster.Queries(budget.Stop).Show()];
                break;
            case Statement.KillQuery kill when !request.IsLocal || kill.Host.Length > 0:
                cluster.Queries(budget.Stop).Kill(kill.Id, kill.Host);
                series = [];
                break;
            case Statement.KillQuery kill:
                series = Running.Kill(kill.Id) ? [] : throw new QueryFailure($"no such query id: {kill.Id}");
                break;
            case Statement.Foreign foreign:
                series = ForeignStatements.Answer(foreign, store.Options);
                break;
            case Statement.Delete delete:
                var deletion = Changes.Of(delete, schema, NowNs());
                DeletionChecks.Policies(delete, schema.FindDatabase(""));
                DeletionChecks.Names(delete, schema.FindDatabase(""), PointsOf(reader, run));
                return (new QueryResult(0, []), deletion);
            default:
                return (new QueryResult(0, []), Changes.Of(statement, schema, NowNs()));
        }

        return (new QueryResult(0, series), null);
    }

    /// <summary>Admits a statement: a read passes the barrier, schema included, before it opens the store.</summary>
    private async ValueTask<(Run Run, QueryFailure? Refusal)> AdmitAsync(
        Statement? statement, QueryRequest request, Budget budget, CancellationToken stop)
    {
        if (request.IsLocal)
        {
            return (new(request, budget, Readers: null), null);
        }

        // A statement that stores or deletes by what it reads never takes a marked answer.
        ReadRule? rule = statement is Statement.Select { Target: not null } or Statement.Delete ? null : request.Rule;
        var readers = await cluster.ReadersAsync(rule, ReadsPoints(statement), stop).ConfigureAwait(false);
        var readsSchema = ReadsPoints(statement)
            || statement is Statement.ShowDatabases or Statement.ShowPolicies or Statement.ShowContinuous;
        var (warning, refusal) = readsSchema && readers?.HasSchema != true
            ? await ConfirmSchemaAsync(rule).ConfigureAwait(false)
            : default;
        return (new(request, budget, readers) { HasUnconfirmedSchema = warning is not null }, refusal);
    }

    private IPoints PointsOf(StoreReader reader, Run run)
    {
        var (request, budget, readers) = run;
        run.Points = request.IsLocal ? null : cluster.PointsOf(reader, budget, request.DueNs is not null, readers);
        return run.Points ?? new StoredPoints(reader, budget);
    }

    private long NowNs() => (clock.GetUtcNow().UtcTicks - DateTime.UnixEpoch.Ticks) * NsPerTick;

    /// <summary>One statement's request, limits and readers.</summary>
    private sealed record Run(QueryRequest Request, Budget Budget, StatementReaders? Readers)
    {
        /// <summary>Null if this node's store has the whole answer.</summary>
        public IPoints? Points { get; set; }

        public string? Remark { get; set; }

        public bool HasUnconfirmedSchema { get; init; }

        public string? Warning =>
            HasUnconfirmedSchema || Readers is { IsMarked: true } ? IncompleteAnswer.Warning : Points?.Warning ?? Remark;
    }
}
