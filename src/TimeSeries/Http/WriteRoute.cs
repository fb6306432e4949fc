using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Trefoil.Http;
using Trefoil.Replication.Quorums;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Prometheus;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>
/// Points in: <c>/write</c> of version 1, <c>/api/v2/write</c> of version 2, <see cref="Version3Write"/>, and
/// Prometheus' samples.
/// </summary>
/// <param name="service">This node's store.</param>
/// <param name="coordinator">Sends points to their owners.</param>
/// <param name="metrics">Counted in.</param>
/// <param name="limits">On bodies.</param>
internal sealed class WriteRoute(
    TimeSeriesService service, WriteCoordinator coordinator, ApiMetrics metrics, PortLimits limits)
{
    public const string SamplesPath = "/api/v1/prom/write";

    /// <summary>Waits for the disk at most so long; the points may be stored later all the same. InfluxDB's default.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    /// <summary>A little less, so that a client is told how many copies there are and not only that it took too long.</summary>
    private static readonly TimeSpan CopyDeadline = Deadline - TimeSpan.FromMilliseconds(500);

    private const int LongestKept = 2 << 20; // bytes of text, 20 000 points of a usual agent: a loader's buffers are a few times as long
    private const string Version1 = "prometheus.WriteRequest";
    private const int MostKept = 32;
    private const int ClockPolls = 40;

    private static readonly TimeSpan ClockPoll = TimeSpan.FromMilliseconds(50);
    private static readonly Refusal Overloaded =
        new(StatusCodes.Status503ServiceUnavailable, WriteAdmission.Overloaded);
    private static readonly Refusal Busy = new(StatusCodes.Status503ServiceUnavailable, WorkingMemory.Busy);
    private static readonly Refusal NeverFits = new(StatusCodes.Status413PayloadTooLarge, WorkingMemory.NeverFits);

    private readonly WorkingMemory _memory = service.Host.Memory;
    private readonly MemoryShare _bodies = service.Host.Memory.ForBodies(limits.BodyMemory);
    private readonly WriteAdmission _admission = new(service.Time, service.Host.Memory.Requests);
    private readonly Stack<PointLoader> _idle = []; // also the lock
    private int _unreleased; // loaders that join the idle ones once the slowest owner has their points
    private long _keptBytes; // of both kinds

    /// <summary>Loaders that are kept for later writes, and those whose points an owner may still need.</summary>
    internal (int Idle, int Unreleased) Loaders
    {
        get
        {
            lock (_idle)
            {
                return (_idle.Count, _unreleased);
            }
        }
    }

    /// <summary>What is asked by version 1; the refusal if it cannot be.</summary>
    public static Refusal? TargetOf(IQueryCollection parameters, out WriteTarget target)
    {
        var (level, copies) = (parameters["consistency"].ToString(), default(Consistency));
        var isLevel = level.Length > 0 && Consistencies.TryParse(level, out copies);
        target = new WriteTarget(parameters["db"].ToString(), parameters["rp"].ToString(), TimePrecision.Nanoseconds, isLevel ? copies : null);
        if (target.Database.Length == 0)
        {
            return Bad("database is required");
        }

        return isLevel || level.Length == 0
            ? WithPrecision(parameters, ref target)
            : Bad("invalid consistency level: it is any, one, quorum or all");
    }

    /// <summary>What is asked by version 2, whose organisations do not exist here.</summary>
    public static Refusal? BucketOf(IQueryCollection parameters, out WriteTarget target)
    {
        var found = WriteTarget.OfBucket(parameters["bucket"].ToString(), TimePrecision.Nanoseconds);
        target = found ?? new WriteTarget("", "", TimePrecision.Nanoseconds);
        return found is null ? Bad("bucket is required: database/policy, or database") : WithPrecision(parameters, ref target);
    }

    /// <summary>Why this node's time may not be used for a write; null if it may.</summary>
    /// <remarks>A write that needs a peer anyway waits briefly for one that has just started to confirm the time.</remarks>
    public async ValueTask<string?> ClockRefusalAsync(WriteTarget target)
    {
        for (var polls = 0; service.Host.QuorumClockRefusal is { } doubt && NeedsPeer(); polls++)
        {
            if (polls == ClockPolls)
            {
                return doubt;
            }

            await Task.Delay(ClockPoll, service.Time);
        }

        return service.Host.ClockRefusal();

        bool NeedsPeer() => coordinator.NeedsPeer(target.Consistency);
    }

    /// <summary>Stores what can be; null if that was everything.</summary>
    public Task<Refusal?> WriteAsync(HttpContext context, WriteTarget target) => AdmitAsync(
        context,
        body => body.ReadAsync(context.Request, context.RequestAborted),
        body => WriteCost.Estimate(body.Text, most: _memory.Requests.Limit / 2),
        write => WriteLinesAsync(write, target));

    /// <summary>The same for Prometheus' remote write 1.0.</summary>
    public async Task<Refusal?> WriteSamplesAsync(HttpContext context, WriteTarget target)
    {
        if (MediaTypeHeaderValue.TryParse(context.Request.ContentType, out var type)
            && NameValueHeaderValue.Find(type.Parameters, "proto")?.GetUnescapedValue().Value is not (null or Version1))
        {
            return new(StatusCodes.Status415UnsupportedMediaType, $"only remote write 1.0 is served: send {Version1}");
        }

        return await AdmitAsync(
            context,
            body => body.ReadSnappyAsync(context.Request, context.RequestAborted),
            body => Math.Min(WriteCost.EstimateSamples(body.Text.Length), _memory.Requests.Limit / 2),
            write => WriteSamplesAsync(write, target));
    }

    /// <summary>Reads the body before it waits for its turn, so that a slow upload holds up no other write.</summary>
    private async Task<Refusal?> AdmitAsync(
        HttpContext context, Func<WriteBody, Task<Refusal?>> read, Func<WriteBody, long> estimate,
        Func<AdmittedWrite, Task<Refusal?>> write)
    {
        using var body = new WriteBody(_bodies, limits.MaxWriteBytes);
        if ((_admission.IsOverloaded ? Overloaded : await read(body)) is { } unread)
        {
            return unread;
        }

        var needed = estimate(body);
        if (!_memory.Requests.CanEverHold(body.Text.Length + needed))
        {
            return NeverFits;
        }

        using var turn = await _admission.EnterAsync(body.Text.Length, needed, Deadline, context.RequestAborted);
        return turn is null ? Overloaded : await write(new(context, body, turn));
    }

    private async Task<Refusal?> WriteLinesAsync(AdmittedWrite write, WriteTarget target)
    {
        var (context, body, _) = write;
        var loader = Take();
        loader.FirstLine = long.TryParse(context.Request.Query["first_line"], out var line) ? line : 1;
        if (!loader.TryRead(body.Text, target.GuessesPrecision ? null : target.Precision, service.NowNs))
        {
            return new Refusal(StatusCodes.Status413PayloadTooLarge, "more series or sets of fields than one write may have: send it in parts");
        }

        if (target.IsAllOrNothing && HasBadLine(target, loader, body.Text))
        {
            metrics.Count(new WriteResult.Stored(0, 0, []), loader.Dropped);
            return Version3Write.NothingStored(loader.Problems[0]);
        }

        var isVersion3 = context.Request.Path.Value == Version3Write.Path;
        return await StoreAsync(write, target, loader, result =>
        {
            string? problem = null;
            if (result is WriteResult.Stored stored)
            {
                loader.Add(body.Text, stored);
                problem = loader.Problem(stored.Written);
            }

            metrics.Count(result, loader.Dropped);
            return problem switch
            {
                null => null,
                _ when isVersion3 => Version3Write.PartlyStored([.. loader.Problems], loader.Dropped),
                _ => Bad(problem),
            };
        });
    }

    private async Task<Refusal?> WriteSamplesAsync(AdmittedWrite write, WriteTarget target)
    {
        var loader = Take();
        var samples = new SampleLoader(loader.Batch, limits.MaxWriteBytes);
        try
        {
            if (!samples.TryRead(write.Body.Text))
            {
                return new(
                    StatusCodes.Status413PayloadTooLarge,
                    "more samples or series than one write may have: lower max_samples_per_send");
            }
        }
        catch (InvalidDataException error)
        {
            return Bad("invalid remote write request: " + error.Message);
        }

        metrics.CountIgnored(samples.Ignored);
        return await StoreAsync(write, target, loader, result =>
        {
            var problem = result is WriteResult.Stored stored ? samples.Problem(stored) : null;
            metrics.Count(result, samples.Dropped);
            return problem is null ? AwaitSchema(result) : Bad(problem);
        });
    }

    /// <summary>Prometheus drops its samples after a 404, and keeps them after a 503.</summary>
    private static Refusal? AwaitSchema(WriteResult result) =>
        AnswerTo(result) is { Status: StatusCodes.Status404NotFound } missing
            ? new(StatusCodes.Status503ServiceUnavailable, $"{missing.Error}: nothing was stored, retry once it exists")
            : null;

    private bool HasBadLine(WriteTarget target, PointLoader loader, ReadOnlySpan<byte> text)
    {
        if (loader.Dropped == 0
            && service.Store.Find(target.Database, target.RetentionPolicy, out _) is { } policy
            && new BatchTrial(policy).FirstRefusal(loader.Batch) is { } refusal)
        {
            loader.Add(text, new WriteResult.Stored(0, 1, [refusal]));
        }

        return loader.Dropped > 0;
    }

    /// <summary>
    /// Writes a loader's batch. <c>account</c> counts the result, and says which points were refused.
    /// </summary>
    private async Task<Refusal?> StoreAsync(
        AdmittedWrite admitted, WriteTarget target, PointLoader loader, Func<WriteResult, Refusal?> account)
    {
        var (context, body, turn) = admitted;
        if (WriteCost.Of(loader) is var needed && !turn.Memory.TryResize(needed))
        {
            return _memory.Requests.CanEverHold(body.Text.Length + needed) ? Busy : NeverFits;
        }

        if (loader.Batch.Count > 0 && !await service.Queries.Lookup.AwaitAsync(target.Database, target.RetentionPolicy))
        {
            return new Refusal(StatusCodes.Status503ServiceUnavailable, SchemaLookup.Unconfirmed);
        }

        var write = Write(target, loader.Batch);
        turn.Remainder = write.StoredHere.WaitAsync(Deadline, service.Time); // The disk may hang.
        turn.MemoryUser = write.Done;
        try
        {
            var result = await write.Done.WaitAsync(Deadline, CancellationToken.None);
            var refusal = account(result) ?? AnswerTo(result);

            // Some copies may exist, and points without a time would be stored twice by a proxy that repeats a 503.
            return result is WriteResult.TooFewCopies && context.Request.Headers["X-Trefoil-Retry-On"] == "503"
                ? new Refusal(StatusCodes.Status504GatewayTimeout, refusal!.Error)
                : refusal;
        }
        catch (TimeoutException)
        {
            return new Refusal(StatusCodes.Status500InternalServerError, "timeout");
        }
        finally
        {
            _ = KeepAsync(loader, body.Text.Length, write.Released);
        }
    }

    private PendingWrite Write(WriteTarget target, PointBatch batch) => batch.Count > 0
        ? coordinator.Write(target.Database, target.RetentionPolicy, batch, target.Consistency, CopyDeadline)
        : PendingWrite.Of(new WriteResult.Stored(0, 0, []));

    private static Refusal? AnswerTo(WriteResult result)
    {
        switch (result)
        {
            case WriteResult.Stored:
                return null;
            case WriteResult.NoDatabase missing:
                return Refusal.NoDatabase(missing.Name);
            case WriteResult.NoPolicy missing:
                return Refusal.NoPolicy(missing.Name);
            case WriteResult.TooFewCopies(var copies, var reason):
                return new Refusal(StatusCodes.Status503ServiceUnavailable, $"{copies.Message}: {reason}");
            case WriteResult.NoRoom:
                return new Refusal(StatusCodes.Status503ServiceUnavailable, WriteResult.NoRoom.Error);
            case WriteResult.Full:
                return new Refusal(StatusCodes.Status503ServiceUnavailable, "the write queue is full: nothing was stored, retry in a second");
            default:
                return new Refusal(StatusCodes.Status503ServiceUnavailable, "the server is shutting down: nothing was stored");
        }
    }

    private static Refusal? WithPrecision(IQueryCollection parameters, ref WriteTarget target)
    {
        var name = parameters["precision"].ToString();
        if (name.Length > 0 && TimePrecisions.Find(name) is null)
        {
            return Bad($"invalid precision \"{name}\": it is {TimePrecisions.Names}");
        }

        target = target with { Precision = TimePrecisions.Find(name) ?? TimePrecision.Nanoseconds };
        return null;
    }

    private static Refusal Bad(string error) => new(StatusCodes.Status400BadRequest, error);

    /// <summary>For the next write, once nobody needs its points; unless this one was so long that its buffers are more than most will need: one point may have as many bytes as a million.</summary>
    private async Task KeepAsync(PointLoader loader, int textBytes, Task released)
    {
        var bytes = loader.HeldBytes;
        lock (_idle)
        {
            // A slow owner's queue counts only the points, so nothing else may wait with them.
            if (_unreleased == MostKept || textBytes > LongestKept || _keptBytes + bytes > _memory.SpareBytes)
            {
                loader.Batch.Complete();
                return;
            }

            (_unreleased, _keptBytes) = (_unreleased + 1, _keptBytes + bytes);
        }

        await released.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_idle)
        {
            _unreleased--;
            if (released.IsCompletedSuccessfully && _idle.Count < MostKept)
            {
                _idle.Push(loader);
            }
            else
            {
                _keptBytes -= bytes;
            }
        }
    }

    private PointLoader Take()
    {
        lock (_idle)
        {
            _keptBytes -= _idle.TryPop(out var loader) ? loader.HeldBytes : 0;
            return loader ?? new PointLoader();
        }
    }

    private readonly record struct AdmittedWrite(HttpContext Context, WriteBody Body, WriteAdmission.Ticket Turn);
}
