using System.Buffers;
using System.Collections.Concurrent;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Export;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Http;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>Many assertions at once, a JSON object per line (NDJSON): one commit on each node that takes some, and a result per line in the order of the lines.</summary>
/// <remarks>A line that is refused does not hold up the others. A batch that is too long is refused whole.</remarks>
internal sealed class BatchRoute(AssertionService service, AssertionCluster cluster)
{
    /// <summary>Default of the longest batch, in bytes.</summary>
    public const int MaxBytes = HttpLimits.DefaultBatchBytes;

    private const int ResultBytes = 320; // of one line with three copies
    private const int MaxSpares = 4, MaxSpareBytes = 1 << 20;

    /// <summary>So many signatures weigh as one more write. Each owner verifies a batch on one core.</summary>
    private static readonly int SignaturesPerWrite = 512 * Environment.ProcessorCount;

    /// <summary>These buffers are large objects, and allocating those causes full collections.</summary>
    private readonly ConcurrentStack<ArrayBufferWriter<byte>> _spareResults = new();

    private readonly ContentRouting _content = new(cluster);
    private readonly BatchParts _parts = new(cluster);

    /// <summary>Lazy, because the table of routes is first built without a service.</summary>
    private readonly Lazy<WriteAdmission> _admission =
        new(() => new(TimeProvider.System, service.Host.Memory.Requests));

    public async Task PostAsync(Exchange exchange)
    {
        if (ContentRouting.AckOf(exchange, out var level) is { } hopeless)
        {
            await exchange.RefuseAsync(hopeless);
            return;
        }

        if (!exchange.IsPassedOn && _admission.Value.IsOverloaded)
        {
            await exchange.RefuseAsync(ProblemCodes.Busy, WriteAdmission.Overloaded);
            return;
        }

        if (await exchange.BodyAsync(exchange.Limits.MaxBatchBytes, ProblemCodes.BatchTooLong) is not { } body)
        {
            return;
        }

        var count = CountLines(body.Span);
        if (count > exchange.Limits.MaxBatchLines)
        {
            await exchange.RefuseAsync(ProblemCodes.BatchTooLong, $"the batch has {count} lines, at most "
                + $"{exchange.Limits.MaxBatchLines} are allowed (max_batch_lines): nothing of it was stored");
            return;
        }

        var (memory, needed) = (service.Host.Memory.Requests, ClaimCost.OfBatch(body.Length, count));
        if (!memory.CanEverHold(body.Length + needed))
        {
            await exchange.RefuseAsync(ProblemCodes.BatchTooLong, WorkingMemory.NeverFits);
            return;
        }

        // The forwarding node has admitted it. Two nodes could otherwise wait for each other.
        if (exchange.IsPassedOn)
        {
            using var held = memory.TryLease(needed);
            await (held is null
                ? exchange.RefuseAsync(ProblemCodes.Busy, WorkingMemory.Busy)
                : StoreAsync(exchange, level, body, count));
            return;
        }

        var weight = WeightOf(body.Span);
        var patience = exchange.TimeLeft / (1 + weight); // The rest of the time is for the write itself.
        using var turn = await _admission.Value.EnterAsync(body.Length, needed, patience, exchange.Aborted, weight);
        await (turn is null
            ? exchange.RefuseAsync(ProblemCodes.Busy, WriteAdmission.Overloaded)
            : StoreAsync(exchange, level, body, count));
    }

    /// <summary>The number of writes that a batch counts as. Texts escape quotes, so only members match.</summary>
    internal static int WeightOf(ReadOnlySpan<byte> body) => 1 + (body.Count("\"signature\":"u8) / SignaturesPerWrite);

    private async Task StoreAsync(Exchange exchange, AckLevel level, ReadOnlyMemory<byte> body, int count)
    {
        var lines = Read(body, count);
        CheckRights(exchange, lines);
        var ranges = lines.Where(line => line.IsForHere).Select(line => exchange.Map.RangeOf(line.Posted!.Assertion.Subject.Span));
        if (_content.RoomProblem(exchange, level, ranges) is { } full)
        {
            await exchange.RefuseAsync(full);
            return;
        }

        if (!exchange.Map.IsAlone && !await _parts.PassOnAsync(exchange, lines))
        {
            await exchange.RefuseStaleAsync();
            return;
        }

        IReadOnlyList<RecordOutcome> outcomes = [];
        var writes = WritesOf(exchange.Map, lines);
        if (writes.Count > 0)
        {
            var (refusal, outcome) = await _content.StoreAsync(exchange, level, writes);
            if (refusal is not null)
            {
                await exchange.RefuseAsync(refusal);
                return;
            }

            outcomes = ((PostResult.Stored)outcome!.Result).Outcomes;
        }

        var results = _spareResults.TryPop(out var spare) ? spare : new(lines.Count * ResultBytes + 1);
        WriteResults(results, level, lines, outcomes);
        await exchange.AnswerAsync(200, "application/x-ndjson", results.WrittenMemory);
        if (results.Capacity <= MaxSpareBytes && _spareResults.Count < MaxSpares)
        {
            results.ResetWrittenCount();
            _spareResults.Push(results);
        }
    }

    private static void CheckRights(Exchange exchange, List<BatchLine> lines)
    {
        Invalid? forbidden = null, noAdmin = null; // audited once
        foreach (var line in lines.Where(line => line.Posted is not null))
        {
            var subject = line.Posted!.Assertion.Subject.Span;
            if (!ClaimRights.May(exchange, subject))
            {
                line.Refusal = forbidden ??= ClaimRights.Forbidden(exchange);
            }
            else if (line.History is not null && !ClaimRights.MayKeepHistory(exchange, subject))
            {
                line.Refusal = noAdmin ??= ClaimRights.Forbidden(exchange, Need.AdminClaims) with
                {
                    Field = ClaimHistory.Field,
                    Reason = "only a user with the right claims:admin on the subject can store a claim's history",
                };
            }
        }

        if (lines.Count(line => line is { IsForHere: true, History: not null }) is > 0 and var histories)
        {
            exchange.Identity.AuditAdmin($"{histories} claims with their history");
        }
    }

    private static int CountLines(ReadOnlySpan<byte> body) =>
        body.Count((byte)'\n') + (body.IsEmpty || body[^1] == (byte)'\n' ? 0 : 1);

    private List<BatchLine> Read(ReadOnlyMemory<byte> body, int count)
    {
        var lines = new List<BatchLine>(count);
        var scratch = new ByteWriter(1024);
        for (var rest = body; !rest.IsEmpty;)
        {
            var end = rest.Span.IndexOf((byte)'\n');
            var text = end < 0 ? rest : rest[..end];
            rest = end < 0 ? default : rest[(end + 1)..];
            var invalid = ClaimHistory.TryRead(text.Span, scratch, out var posted, out var history)
                ?? service.Check(posted!) ?? CheckTimes(history);
            lines.Add(new() { Text = text, Posted = invalid is null ? posted : null, History = history, Refusal = invalid });
        }

        return lines;
    }

    /// <summary>A record from the future would win against all that is written until then.</summary>
    private Invalid? CheckTimes(List<Record>? history) =>
        history?.Max(record => TimeRules.TimeOf(record)?.PhysicalMs) - service.NowMs is > SignaturePolicy.WindowMs and var ms
            ? new(InvalidCodes.TimeOutOfRange, ClaimHistory.Field,
                $"the history has a time that is {ms / 1000} s ahead of this node's; check the clocks")
            : null;

    /// <summary>What this node takes, by ranges: within one the order of the lines is that of their times.</summary>
    private static List<RangeWrite> WritesOf(ClusterMap map, List<BatchLine> lines)
    {
        var writes = new List<RangeWrite>();
        foreach (var group in lines.Where(line => line.IsForHere).GroupBy(line => map.IsAlone ? null : map.RangeOf(line.Posted!.Assertion.Subject.Span)))
        {
            var write = new RangeWrite(group.Key, (clock, records) =>
            {
                foreach (var line in group)
                {
                    line.FirstRecord = records.Count;
                    line.At = clock();
                    if (line.History is { } history)
                    {
                        records.AddRange(history);
                    }
                    else
                    {
                        AssertionEngine.Post(line.Posted!, line.At, records);
                    }
                }
            });
            writes.Add(write);
            foreach (var line in group)
            {
                line.Write = write;
            }
        }

        return writes;
    }

    private void WriteResults(
        ArrayBufferWriter<byte> buffer, AckLevel level, List<BatchLine> lines, IReadOnlyList<RecordOutcome> outcomes)
    {
        using var json = Exchange.Json(buffer);
        using var reader = service.Read();
        foreach (var line in lines)
        {
            if (line.Answer.IsEmpty)
            {
                Write(json, reader, level, line, outcomes);
                json.Flush();
                json.Reset();
            }
            else
            {
                buffer.Write(line.Answer.Span);
            }

            buffer.Write("\n"u8);
        }
    }

    private static void Write(System.Text.Json.Utf8JsonWriter json, AssertionReader reader, AckLevel level, BatchLine line, IReadOnlyList<RecordOutcome> outcomes)
    {
        var refusal = line.Refusal ?? (line.Write!.IsEnough ? null : ContentRouting.Missing(level, line.Write));
        var created = refusal is null && outcomes[line.FirstRecord] == RecordOutcome.Created;
        ClaimState? known = null;

        // Known already, or redacted: only the store knows. What was new a moment ago is not looked up again, 10 000 times.
        // A new update may have been replaced before it came, and a history brings its own time and acts.
        if (refusal is null && (!created || line.Write!.IsRepeated || line.History is not null
            || line.Posted!.Assertion.SetAtMicros is not null))
        {
            refusal = AssertionEngine.FindPosted(reader, line.Posted!.Id, out known);
        }

        json.WriteStartObject();
        if (refusal is null)
        {
            json.WriteNumber("status", created ? 201 : 200);
            json.WriteString("id", line.Posted!.Id.ToString());
            if (known is not null && reader.HasUpdates() && KeyRead.IsReplaced(reader, known))
            {
                json.WriteBoolean("replaced", true);
            }

            WriteRoutes.WriteStored(json, line.Write!, known?.Ingested ?? line.At, known?.IsRetracted == true);
        }
        else
        {
            var (status, title) = ProblemCodes.Of(refusal.Code);
            Exchange.WriteProblem(json, refusal, status, title);
        }

        json.WriteEndObject();
    }
}
