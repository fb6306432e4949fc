using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>Keeps writing to all three models, and records when each write was sent and acknowledged.</summary>
internal sealed class WriteHistory : IAsyncDisposable
{
    private const string Key = "key", Pair = "pair", Element = "element", Claim = "claim", Point = "point";

    /// <summary>Appending is not idempotent, so these lists show a change that is replayed twice.</summary>
    private const int Lists = 8;

    private static readonly string[] Kinds = [Key, Pair, Element, Claim, Point];

    private readonly ConcurrentQueue<Write> _writes = [];
    private readonly long _expiryMs = NowMs + (long)TimeSpan.FromDays(30).TotalMilliseconds;
    private CancellationTokenSource? _stop;
    private Task _writing = Task.CompletedTask;
    private bool _spansSlots;
    private int _next;

    public static long NowMs => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    public void Start(Site site, bool spansSlots)
    {
        (_stop, _spansSlots) = (new(), spansSlots);
        var stop = _stop.Token;
        _writing = Task.WhenAll(Kinds.Select(kind => Task.Run(() => RepeatAsync(site, kind, stop), stop)));
    }

    /// <summary>Waits until more writes of each kind are acknowledged.</summary>
    public Task GrowAsync()
    {
        var from = NowMs;
        return Eventually.See("the load", "three more writes of each kind", () => Task.FromResult(_writing.IsFaulted
            ? throw _writing.Exception
            : Kinds.Min(kind => _writes.Count(write => write.Kind == kind && write.SentMs > from && write.DoneMs > 0))),
            fewest => fewest >= 3, Site.Deadline);
    }

    public async Task StopAsync()
    {
        await (_stop?.CancelAsync() ?? Task.CompletedTask);
        await _writing;
        _stop?.Dispose();
        _stop = null;
    }

    /// <summary>The site has what was acknowledged before one time, and nothing that was sent after another.</summary>
    public async Task CompareAsync(Site site, long throughMs, long notAfterMs)
    {
        foreach (var kind in Kinds)
        {
            var writes = _writes.Where(write => write.Kind == kind).ToList();
            var due = writes.Where(write => write.DoneMs > 0 && write.DoneMs < throughMs).Select(write => write.Number).ToList();
            var allowed = writes.Where(write => write.SentMs <= notAfterMs).Select(write => write.Number).ToList();
            Assert.NotEmpty(due);
            await Eventually.Equals($"each {kind} of the ledger", "missing: ; unexpected: ; repeated: 0", async () =>
                await ReadAsync(site, kind, writes) is var found
                    ? $"missing: {string.Join(' ', due.Except(found))}; unexpected: {string.Join(' ', found.Except(allowed))}; "
                        + $"repeated: {found.Count - found.Distinct().Count()}"
                    : "", TimeSpan.FromSeconds(30));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (_stop?.CancelAsync() ?? Task.CompletedTask);
        _stop?.Dispose();
    }

    private static List<int> Numbers(string text) =>
        [.. Regex.Matches(text, @"entry-(\d+)").Select(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture))];

    private async Task RepeatAsync(Site site, string kind, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(kind is Key or Pair or Element ? 40 : 150));
        while (!stop.IsCancellationRequested)
        {
            var (number, sentMs) = (Interlocked.Increment(ref _next), NowMs);
            var isDone = await WriteAsync(site, kind, number);
            _writes.Enqueue(new(kind, number, sentMs, isDone ? NowMs : 0));
            await pace.WaitForNextTickAsync(CancellationToken.None);
        }
    }

    private async Task<bool> WriteAsync(Site site, string kind, int n) => kind switch
    {
        Key => !(await site.Keys.SendAsync(
            ["SET", $"ledger:{n}", $"entry-{n}", .. n % 3 == 0 ? ["PXAT", $"{_expiryMs + n}"] : Array.Empty<string>()])).IsError,
        Pair => !(await site.Keys.SendAsync("MSET", HalfOf(n, "a"), $"entry-{n}", HalfOf(n, "b"), $"entry-{n}")).IsError,
        Element => !(await site.Keys.SendAsync("RPUSH", $"ledger-list:{n % Lists}", $"entry-{n}")).IsError,
        Claim => (await site.SendAsync(
            "/v1/assertions", $$"""{"subject":"ledger/{{n}}","predicate":"is","object":{"Text":"entry-{{n}}"},"confidence":0.9}""",
            n)).Status == 201,
        _ => (await site.SendAsync("/write?db=d&precision=s", $"ledger,part={n % 32} v=\"entry-{n}\" {n}", n)).Status == 204,
    };

    private async Task<List<int>> ReadAsync(Site site, string kind, List<Write> writes)
    {
        if (kind == Claim)
        {
            var text = "";
            for (var cursor = ""; ;)
            {
                var page = await site.InsistAsync($"/v1/query?prefix=ledger/&limit=1000{cursor}");
                text += page.Body;
                if (!page.Json.TryGetProperty("next", out var next) || next.GetString() is not { } token)
                {
                    return Numbers(text);
                }

                cursor = $"&cursor={token}";
            }
        }

        return Numbers(kind switch
        {
            Key => string.Concat(await Task.WhenAll(writes.Select(write => ReadKeyAsync(site, write.Number)))),
            Pair => string.Concat(await Task.WhenAll(writes.Select(write => ReadPairAsync(site, write.Number)))),
            Element => string.Concat((await Task.WhenAll(Enumerable.Range(0, Lists).Select(
                    list => site.Keys.SendAsync("LRANGE", $"ledger-list:{list}", "0", "-1"))))
                .SelectMany(reply => reply.Items ?? []).Select(item => item.Text)),
            _ => (await site.QueryAsync("SELECT v FROM ledger")).Body,
        });
    }

    private string HalfOf(int n, string half) => _spansSlots ? $"pair:{n}:{half}" : $"pair:{{{n}}}:{half}";

    /// <summary>A restore may lack a pair, but never a half of it.</summary>
    private async Task<string?> ReadPairAsync(Site site, int n)
    {
        var halves = (await site.Keys.SendAsync("MGET", HalfOf(n, "a"), HalfOf(n, "b"))).Items;
        Assert.Equal(halves?[0].Text, halves?[1].Text);
        return halves?[0].Text;
    }

    /// <summary>A key counts only with its exact expiry.</summary>
    private async Task<string?> ReadKeyAsync(Site site, int n) =>
        (await site.Keys.SendAsync("PEXPIRETIME", $"ledger:{n}")).Integer == (n % 3 == 0 ? _expiryMs + n : -1)
            ? (await site.Keys.SendAsync("GET", $"ledger:{n}")).Text
            : null;

    /// <summary><paramref name="DoneMs"/> is 0 without an acknowledgement: such a write may or may not be stored.</summary>
    private sealed record Write(string Kind, int Number, long SentMs, long DoneMs);
}
