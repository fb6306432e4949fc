using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Learning;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Reliability;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Http;

/// <summary>Routes that learn, list, show and delete the models of the reliability lens.</summary>
internal sealed class ModelRoutes(AssertionService service, AssertionCluster cluster, CancellationToken stopping)
{
    public const string LearnPath = "/v1/models/learn";

    private readonly ModelWriter _writer = new(service, cluster);
    private bool _isLearning;

    /// <summary>Leaves out the models whose prefix the user may not read.</summary>
    public async Task ListAsync(Exchange exchange)
    {
        var under = exchange.Parameter("prefix") ?? default;
        if ((QueryRoutes.Under(under, default, out _) ?? await CatchUpAsync(exchange)) is { } invalid)
        {
            await exchange.RefuseAsync(invalid);
            return;
        }

        await exchange.AnswerAsync(200, json =>
        {
            json.WriteStartArray("models");
            foreach (var entry in service.Models.All)
            {
                var prefix = entry.Record.Prefix.Span;
                if (ConceptPath.IsUnder(prefix, under.Span) && ClaimRights.May(exchange, prefix))
                {
                    json.WriteStartObject();
                    ModelJson.WriteMembers(json, entry.Model);
                    json.WriteEndObject();
                }
            }

            json.WriteEndArray();
        });
    }

    public async Task ShowAsync(Exchange exchange)
    {
        var invalid = PrefixOf(exchange, out var prefix) ?? await CatchUpAsync(exchange);
        if (invalid is not null || service.Models.Find(prefix)?.Model is not { } learned)
        {
            await exchange.RefuseAsync(invalid ?? Unknown(prefix));
            return;
        }

        await exchange.AnswerAsync(200, json =>
        {
            ModelJson.WriteMembers(json, learned);
            ModelJson.WriteRanking(json, learned.Model);
        });
    }

    public async Task ForgetAsync(Exchange exchange)
    {
        var invalid = PrefixOf(exchange, out var prefix)
            ?? await _writer.PrepareAsync(exchange.TimeLeft, exchange.Aborted)
            ?? (service.Models.Find(prefix) is null ? Unknown(prefix) : null);
        await (invalid is null ? StoreAsync(exchange, prefix, model: null) : exchange.RefuseAsync(invalid));
    }

    public async Task LearnAsync(Exchange exchange)
    {
        var badFlag = Parameters.Flag(exchange, "normalize", out _);
        if ((PrefixOf(exchange, out var prefix) ?? badFlag) is { } invalid)
        {
            await exchange.RefuseAsync(invalid);
            return;
        }

        var scan = new PrefixScan(service, cluster, exchange, prefix);
        if (exchange.IsPassedOn)
        {
            await scan.AnswerAsync();
            return;
        }

        var (model, refusal) = await FitAloneAsync(exchange, scan);
        await (refusal is null ? StoreAsync(exchange, prefix, model) : exchange.RefuseAsync(refusal));
    }

    private static Invalid? PrefixOf(Exchange exchange, out Utf8Text prefix)
    {
        prefix = exchange.Parameter("prefix") ?? default;
        return exchange.Parameter("prefix") is null
            ? new Invalid(RefusalCodes.MissingParameter, "?prefix", "prefix is required (an empty one matches all)")
            : QueryRoutes.Under(prefix, default, out _) ?? ClaimRights.OnModel(exchange, prefix.Span);
    }

    private static Invalid Unknown(Utf8Text prefix) =>
        new(RefusalCodes.NoModel, "?prefix", $"no model was learned for '{prefix}'; /v1/models lists the models");

    private static Invalid CannotLearn(string reason) => new(ProblemCodes.CannotLearn, "?prefix", reason);

    /// <summary>A node that was unreachable must not show a model that has since been replaced.</summary>
    private async Task<Invalid?> CatchUpAsync(Exchange exchange) =>
        exchange.Map.AnswersAlone || await cluster.CatchUpAsync(exchange.TimeLeft, exchange.Aborted) ? null
        : new Invalid(ProblemCodes.NotCaughtUp, "", "this node was unreachable and is catching up: retry in a second");

    /// <summary>One fit at a time bounds a node's memory, and leaves its other cores to other requests.</summary>
    private async Task<(ReliabilityModel? Model, Invalid? Refusal)> FitAloneAsync(Exchange exchange, PrefixScan scan)
    {
        if (Interlocked.Exchange(ref _isLearning, true))
        {
            return (null, new(ProblemCodes.AlreadyLearning, "", "a node learns one model at a time: retry later"));
        }

        try
        {
            using var deadline = new CancellationTokenSource(exchange.TimeLeft, service.Time);
            using var ended =
                CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, exchange.Aborted, stopping);
            return await FitAsync(exchange, scan, ended.Token);
        }
        catch (OperationCanceledException) when (!exchange.Aborted.IsCancellationRequested)
        {
            return (null, stopping.IsCancellationRequested
                ? new(ProblemCodes.Stopping, "", "the server is shutting down: learn on another node")
                : new(ProblemCodes.LearningTimedOut, "", $"raise {PeerHttp.TimeoutHeader}, or learn longer prefixes"));
        }
        finally
        {
            Volatile.Write(ref _isLearning, false);
        }
    }

    private async Task<(ReliabilityModel? Model, Invalid? Refusal)> FitAsync(
        Exchange exchange, PrefixScan scan, CancellationToken ended)
    {
        Parameters.Flag(exchange, "normalize", out var normalizes);
        var fit = new ReliabilityFit();
        var tooMany = CannotLearn($"the prefix has more than {ReliabilityFit.MaxClaims} claims: learn longer prefixes");
        var refusal = await _writer.PrepareAsync(exchange.TimeLeft, ended) ?? await scan.RunAsync(() =>
        {
            fit = new ReliabilityFit { Normalizes = normalizes };
            return claims => claims.All(fit.Add) ? null : tooMany;
        }, ended);
        if (refusal is not null)
        {
            return (null, refusal);
        }

        // Uses a dedicated thread, because the fit takes seconds.
        var model = await Task.Factory.StartNew(
            () => fit.Fit(ended), ended, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return model.Claims > 0 ? (model, null) : (null, CannotLearn("the prefix has no claims that count"));
    }

    /// <summary>Stores a model, or deletes the prefix's model if null.</summary>
    private async Task StoreAsync(Exchange exchange, Utf8Text prefix, ReliabilityModel? model)
    {
        var body = model?.Encode() ?? [];
        var (stored, copies, refusal) = model is null || service.Models.HasRoom(prefix, body.Length)
            ? await _writer.WriteAsync(prefix, body)
            : (null, [], CannotLearn($"a cluster keeps at most {ModelCatalog.MaxModels} models, of "
                + $"{ModelCatalog.MaxBytes >> 20} MiB together: forget one first"));
        if (stored is not null)
        {
            exchange.Identity.AuditAdmin($"{prefix} version {stored.Version}");
        }

        await (refusal is not null ? exchange.RefuseAsync(refusal) : exchange.AnswerAsync(200, json =>
        {
            if (model is null)
            {
                json.WriteString("prefix", prefix.Span);
                json.WriteNumber("version", stored!.Version);
            }
            else
            {
                ModelJson.WriteMembers(json, new LearnedModel(prefix, stored!.Version, stored.At.PhysicalMs, model));
                ModelJson.WriteExtremes(json, model);
            }

            WriteRoutes.WriteStored(json, copies, stored.At, isRetracted: false);
            if (exchange.Map.Ranges.Ranges.Any(range => 2 * range.ServingNodes.Count(copies.Contains) < range.Serving))
            {
                json.WriteBoolean("quorum", false); // The other owners of that range can pass a barrier without it.
            }
        }));
    }
}
