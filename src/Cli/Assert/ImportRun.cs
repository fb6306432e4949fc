using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Trefoil.Assertions.Export;
using Trefoil.Assertions.Model;
using Trefoil.Claims;
using Trefoil.Cli.Input;
using Trefoil.Cli.Output;
using Trefoil.Primitives;

namespace Trefoil.Cli.Assert;

/// <summary>Posts lines in batches and counts the results.</summary>
/// <remarks>An acknowledged batch is on disk. Duplicates are ignored, so an interrupted import can be rerun.</remarks>
internal sealed class ImportRun(AssertClient client, InputReport report)
{
    /// <summary>Lines per batch. A node accepts 10 000.</summary>
    public const int BatchLines = 2000;

    /// <summary>Bytes per batch, excluding its last line. A node accepts 16 MiB.</summary>
    public const int BatchBytes = 4 << 20;

    private const string WithoutHistory =
        "pass --claims-only to store the claims without their times, votes and reviews";

    private readonly ByteWriter _scratch = new();
    private readonly List<long> _numbers = [];
    private readonly ArrayBufferWriter<byte> _batch = new();
    private readonly SimilarNames _names = new(report);
    private long _bytes;

    /// <summary>Signs the claims; if null, they are sent unchanged.</summary>
    public SigningKey? Key { get; init; }

    /// <summary>If set, each claim becomes an update by <see cref="Key"/>, in the order of the lines.</summary>
    public UpdateClock? Updates { get; init; }

    /// <summary>If set, receives the valid claims instead of the node.</summary>
    public TextWriter? DryRun { get; init; }

    /// <summary>Whether exported claims lose their histories.</summary>
    public bool IsClaimsOnly { get; init; }

    /// <summary>Retracted and rejected claims, which would count again without their histories.</summary>
    public long LeftOut { get; private set; }

    public long Created { get; private set; }

    public long Known { get; private set; }

    /// <summary>Claims that were already stored and retracted. Posting them again does not restore them.</summary>
    public long Retracted { get; private set; }

    /// <summary>Stored or known claims that are not current, because their author has set a later value.</summary>
    public long Replaced { get; private set; }

    private string Counts => DryRun is not null ? $"{Created} to store, {report.Refused} refused"
        : $"{Created} stored, {Known} known already, {(Retracted > 0 ? $"{Retracted} known and retracted, " : "")}{report.Refused} refused"
            + (Replaced > 0 ? $"; {Replaced} replaced by a later value of the same author" : "");

    public override string ToString() =>
        LeftOut > 0 ? $"{Counts}; {LeftOut} retracted or rejected claims left out" : Counts;

    public async Task<CliFailure?> RunAsync(IEnumerable<ClaimLine> claims, CancellationToken cancellation)
    {
        try
        {
            foreach (var claim in claims)
            {
                cancellation.ThrowIfCancellationRequested();
                Add(claim);
                if ((_numbers.Count >= BatchLines || _batch.WrittenCount >= BatchBytes) && await SendAsync(cancellation) is { } failure)
                {
                    return failure;
                }
            }
        }
        catch (IOException)
        {
            // Send first, so that everything before the line named in the message is stored.
            if (await SendAsync(cancellation) is { } failure)
            {
                return failure;
            }

            throw;
        }

        return await SendAsync(cancellation);
    }

    /// <summary>Whether a line was not stored, but may be later. With 504 it was stored, but lacks copies.</summary>
    private static bool IsPostponed(string result) =>
        !IsCreated(result) && int.TryParse(JsonElement.Parse(result).Said("status"), out var status)
        && status is >= 500 and not 504;

    private static bool IsCreated(string result) => result.StartsWith("{\"status\":201", StringComparison.Ordinal);

    /// <summary>The failure of an import whose histories the node does not take; null for any other result.</summary>
    private static CliFailure? HistoryFailure(string result) =>
        (IsCreated(result) ? null : Problem.Of(JsonElement.Parse(result))) switch
        {
            { Field: ClaimHistory.Field, Code: "forbidden" } => CliFailure.Failed(
                "only an administrator can import the history of claims. Log in as a user with the right claims:admin, "
                + $"or {WithoutHistory}."),
            { Field: ClaimHistory.Field, Code: InvalidCodes.UnknownField } => CliFailure.Failed(
                $"a node is too old to import the history of claims. Upgrade all nodes, or {WithoutHistory}."),
            _ => null,
        };

    private CliFailure Stopped(CliFailure failure, long line)
    {
        var rerun = Updates is null ? "duplicates are ignored" : "earlier lines then appear twice in the history";
        return failure with
        {
            Message = $"{failure.Message} Lines from {line} on may not be stored. Run the import again; {rerun}.",
        };
    }

    private void Add(ClaimLine claim)
    {
        if (!Utf8.IsValid(claim.Json))
        {
            report.Refuse(claim.Line, $"{new Problem(InvalidCodes.BadUtf8, "", InputFile.NotUtf8)}");
            return;
        }

        _names.Check(claim);
        if (Wanted(claim) is not { } wanted)
        {
            return;
        }

        var json = Key?.SignClaim(wanted, Updates?.Next()) ?? wanted;
        if (Updates is not null && json == wanted && AssertionJson.TryRead(json, out _) is null)
        {
            report.Refuse(claim.Line, "the claim names another agent, and --set replaces only the claims of --key");
            return;
        }

        if (Updates is not null && PutVerb.IsOutOfPeriod(json, client.Time))
        {
            report.Warn(claim.Line, nameof(DatedUpdate), DatedUpdate.Warning);
        }

        if (DryRun is null)
        {
            _numbers.Add(claim.Line);
            _batch.Write(json);
            _batch.Write("\n"u8);
        }
        else if (ClaimHistory.TryRead(json, _scratch, out _, out _) is { } invalid)
        {
            report.Refuse(claim.Line, $"{new Problem(invalid.Code, invalid.Field, invalid.Reason)}");
        }
        else
        {
            Created++;
            DryRun.WriteLine(Screen.Safe(Encoding.UTF8.GetString(json).Replace('\t', ' ')));
        }
    }

    /// <summary>What is to be stored of a line; null if nothing is.</summary>
    private byte[]? Wanted(ClaimLine line)
    {
        if ((!IsClaimsOnly && Key is null) || !ClaimHistory.TrySplit(line.Json, out var claim, out _))
        {
            return line.Json;
        }

        if (!IsClaimsOnly)
        {
            throw InputReport.Stop(
                line.Line, $"an exported claim cannot be signed and keep its history. Leave out --key, or {WithoutHistory}");
        }

        if (ClaimHistory.TryRead(line.Json, _scratch, out _, out var records) is { } invalid)
        {
            report.Refuse(line.Line, $"{new Problem(invalid.Code, invalid.Field, invalid.Reason)}");
            return null;
        }

        var isWithdrawn = ClaimHistory.IsWithdrawn(records!);
        LeftOut += isWithdrawn ? 1 : 0;
        return isWithdrawn ? null : claim;
    }

    private async Task<CliFailure?> SendAsync(CancellationToken cancellation)
    {
        if (_numbers.Count == 0)
        {
            return null;
        }

        var (answer, failure) = await client.SendAsync("/v1/assertions:batch", _batch.WrittenSpan.ToArray(), "application/x-ndjson", cancellation);
        if (failure is not null)
        {
            return Stopped(failure, _numbers[0]);
        }

        var results = Encoding.UTF8.GetString(answer).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (results.Length != _numbers.Count)
        {
            return client.Strange($"{results.Length} results to {_numbers.Count} lines");
        }

        CliFailure? hopeless = null;
        foreach (var (result, number) in results.Zip(_numbers))
        {
            if (HistoryFailure(result) is { } cause)
            {
                hopeless = cause;
                continue;
            }

            Count(number, result);
        }

        if (hopeless is not null)
        {
            return hopeless;
        }

        // Later batches would overtake such a line, and it would become the latest claim in the next run.
        if (Array.FindIndex(results, IsPostponed) is >= 0 and var first)
        {
            return Stopped(CliFailure.Failed("stopped, to keep the order of the claims."), _numbers[first]);
        }

        _numbers.Clear();
        report.Progress(_bytes += _batch.WrittenCount);
        _batch.ResetWrittenCount();
        return null;
    }

    private void Count(long number, string result)
    {
        Replaced += result.Contains("\"replaced\":true", StringComparison.Ordinal) ? 1 : 0;
        if (IsCreated(result))
        {
            Created++;
            return;
        }

        using var json = JsonDocument.Parse(result);
        if (Problem.Of(json.RootElement) is { } problem)
        {
            report.Refuse(number, $"{problem}");
        }
        else if (json.RootElement.Said("retracted") == "true")
        {
            Retracted++;
        }
        else
        {
            Known++;
        }
    }
}
