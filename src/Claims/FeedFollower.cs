using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Trefoil.Claims;

/// <summary>Reads the feed, and reopens it at its last position when it breaks or falls silent.</summary>
internal static class FeedFollower
{
    /// <summary>A node sends something every 15 seconds.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(35);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public static async IAsyncEnumerable<FeedEvent> FollowAsync(
        NodeLink link, string? prefix, string position, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (true)
        {
            var target = "/v1/feed" + NodeLink.Query(("position", position), ("prefix", prefix));
            using (var response = await link.OpenAsync(target, cancellation).ConfigureAwait(false))
            {
                using var silent = new CancellationTokenSource(Timeout.InfiniteTimeSpan, link.Time);
                using var ended = CancellationTokenSource.CreateLinkedTokenSource(silent.Token, cancellation);
                var stream = await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
                await using var items =
                    SseParser.Create(stream).EnumerateAsync(ended.Token).GetAsyncEnumerator(ended.Token);
                while (await NextAsync(items, silent).ConfigureAwait(false) is { EventId: { } id } item)
                {
                    position = id;
                    if (item.EventType != "idle")
                    {
                        yield return new(id, item.EventType, JsonElement.Parse(item.Data));
                    }
                }
            }

            await Task.Delay(Pause, link.Time, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<SseItem<string>?> NextAsync(
        IAsyncEnumerator<SseItem<string>> items, CancellationTokenSource silent)
    {
        try
        {
            silent.CancelAfter(Silence);
            var hasItem = await items.MoveNextAsync().ConfigureAwait(false);
            silent.CancelAfter(Timeout.InfiniteTimeSpan);
            return hasItem ? items.Current : null;
        }
        catch (Exception error) when (NodeLink.IsBroken(error))
        {
            return null;
        }
    }
}
