using Trefoil.Assertions.Http;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>Reads the feed: what is stored for export, and new arrivals for watch.</summary>
internal static class FeedVerbs
{
    private const string PartialNotice = "This node holds only some ranges, and --since counts its own arrivals. "
        + "To follow the whole cluster, leave --since out or make it 0.";

    /// <summary>The delay between attempts to reopen the feed.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>A node sends something every 15 seconds, so a longer silence means that it is gone.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(45);

    /// <summary>Prints one line per arrival, and resumes from its position after a lost connection.</summary>
    public static async Task<CliFailure?> WatchAsync(
        AssertClient client, string? prefix, ulong? since, long limit, bool json, TextWriter output, TextWriter error, CancellationToken cancellation)
    {
        // Only one node can go on after an arrival.
        var (parameter, position) = since > 0 ? ("since", $"{since}") : ("position", since is null ? "now" : "start");
        var (wasOpen, isSaid, failure) = (false, false, default(CliFailure));
        while (failure is null && limit > 0)
        {
            var end = await FollowAsync(client, [(parameter, position), ("prefix", prefix)], async record =>
            {
                position = record.Position ?? position;
                if (record == FeedEvent.Partial && !wasOpen)
                {
                    await error.WriteLineAsync(PartialNotice);
                }

                if (record.Arrival == 0)
                {
                    return true;
                }

                await output.WriteLineAsync(json ? record.Data.GetRawText() : Line(record));
                await output.FlushAsync(cancellation);
                return --limit > 0;
            }, cancellation);
            (wasOpen, isSaid) = (wasOpen || end.WasOpen, isSaid && !end.WasOpen);
            failure = end.Failure;

            // Retry only if the feed was open before. Otherwise the node is the wrong one or down, which is an error.
            if (failure is not null && end.MayPass && wasOpen)
            {
                var after = FeedPosition.Read(position) is { } only ? $"{only.After}" : Screen.Safe(position);
                if (!isSaid)
                {
                    error.WriteLine(
                        $"{failure.Message} Reconnecting from position {after} every {Pause.TotalSeconds:0} s.");
                }

                (failure, isSaid) = (null, true);
                await Task.Delay(Pause, client.Time, cancellation);
            }
        }

        return failure;
    }

    public static string Line(FeedEvent record)
    {
        var (data, made) = (record.Data, record.Data.Member("assertion"));
        var what = record.Kind switch
        {
            "claim" => $"{made.Said("subject")} {made.Said("predicate")} {Screen.Value(made.Member("object"))} {made.Said("confidence")}",
            "vote" => $"{data.Said("value")} by {data.Said("agent")}",
            "lifecycle" => $"{data.Said("state")} by {data.Said("agent")}",
            "model" => $"'{data.Said("prefix")}' {(data.Said("forgotten") == "true" ? "forgotten" : "learned")}",
            _ => data.Said("agent") is { Length: > 0 } agent ? $"by {agent}" : "",
        };
        return Screen.Safe($"{record.Arrival,8}  {record.Kind,-10}  {data.Said("id")}  {what}").TrimEnd();
    }

    /// <summary>Reads all records that are stored, until <paramref name="take"/> fails. It also fails unless the node
    /// says that there are no more.</summary>
    public static async Task<CliFailure?> ReadAllAsync(
        AssertClient client, string? prefix, Func<FeedEvent, CliFailure?> take, CancellationToken cancellation)
    {
        var strict = string.IsNullOrEmpty(prefix) ? null : "true";
        (string, string?)[] stored = [("position", "start"), ("follow", "false"), ("prefix", prefix), ("strict", strict)];
        CliFailure? refusal = null;
        var end = await FollowAsync(client, stored, record =>
        {
            refusal = record.Arrival > 0 ? take(record) : null;
            return Task.FromResult(refusal is null && record.Kind != FeedEvent.End);
        }, cancellation);
        return end is { Failure: { } failure, WasOpen: true }
            ? failure with { Message = $"{failure.Message} Nothing was exported: run it again." }
            : end.Failure ?? refusal;
    }

    /// <summary>Handles events and heartbeats until the callback returns false or the feed ends.</summary>
    private static async Task<FeedEnd> FollowAsync(
        AssertClient client, (string Name, string? Value)[] parameters, Func<FeedEvent, Task<bool>> take,
        CancellationToken cancellation)
    {
        using var silence = new CancellationTokenSource(Silence, client.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellation);
        var wasOpen = false;
        try
        {
            var (feed, failure, mayPass) = await client.OpenFeedAsync(parameters, either.Token);
            if (feed is null)
            {
                return new FeedEnd(failure, mayPass, wasOpen);
            }

            wasOpen = true;
            using (feed)
            {
                await foreach (var record in FeedReader.ReadAsync(await feed.Content.ReadAsStreamAsync(either.Token), either.Token))
                {
                    silence.CancelAfter(Silence);
                    if (!await take(record))
                    {
                        return new FeedEnd(null, false, wasOpen);
                    }
                }
            }
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            return Lost($"the feed was interrupted: {error.Message}");
        }
        catch (OperationCanceledException) when (silence.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            return Lost($"no data from the node for {Silence.TotalSeconds:0} s.");
        }

        return Lost("the node closed the feed, because it is stopping or a range has changed its owners.");

        FeedEnd Lost(string why) => new(CliFailure.Unreachable(why), MayPass: true, wasOpen);
    }

    /// <summary>How a feed ended. <paramref name="Failure"/> is null if the reader stopped it.
    /// <paramref name="MayPass"/> means that reopening may succeed, and <paramref name="WasOpen"/> that it was open,
    /// even if no event arrived.</summary>
    private sealed record FeedEnd(CliFailure? Failure, bool MayPass, bool WasOpen);
}
