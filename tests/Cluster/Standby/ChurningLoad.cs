using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Security;

namespace Trefoil.Cluster.Standby;

/// <summary>Writes whose effects depend on their order and number: counters, queues, expiry, moves and
/// deletions.</summary>
/// <remarks>Their outcomes do not matter here. Two clusters that have applied them alike have equal digests.</remarks>
internal sealed class ChurningLoad : IAsyncDisposable
{
    private const string Script = "redis.call('INCR', KEYS[1]); return redis.call('RPUSH', KEYS[2], ARGV[1])";

    private readonly CancellationTokenSource _stop = new();
    private readonly Task _writing;

    public ChurningLoad(Site site) => _writing = Task.WhenAll(
        RepeatAsync(15, n => WriteKeysAsync(site, n)), RepeatAsync(100, n => WriteClaimsAsync(site, n)),
        RepeatAsync(50, n => WritePointsAsync(site, n)));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _writing;
        _stop.Dispose();
    }

    private static async Task WriteKeysAsync(Site site, int n)
    {
        string[] command = (n % 16) switch
        {
            0 => ["INCRBY", $"counter:{n % 5}", $"{n}"],
            1 or 2 => ["RPUSH", "queue", $"job-{n}", $"job-{n}-b"],
            3 => ["LMOVE", "queue", "working", "LEFT", "RIGHT"],
            4 => ["LPOP", "working"],
            5 => ["SET", $"brief:{n % 7}", "x", "PX", "300"],
            6 => ["PERSIST", $"brief:{n % 7}"],
            7 => ["HSETEX", "fields", "PX", "400", "FIELDS", "1", $"f{n % 9}", "v"],
            8 => ["XADD", "events", "MAXLEN", "50", "*", "n", $"{n}"],
            9 => n < 16 ? ["XGROUP", "CREATE", "events", "g", "0"] : ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "events", ">"],
            10 => ["EVAL", Script, "2", "scripted", "log", $"{n}"],
            11 => ["APPEND", "large:0", new string('x', 40_000)],
            12 => ["RENAME", "large:0", $"large:{1 + (n % 3)}"],
            13 => ["ZINCRBY", "scores", "1.5", $"m{n % 11}"],
            14 => ["MOVE", $"counter:{n % 5}", "3"],
            _ => ["DEL", $"large:{1 + (n % 3)}", $"brief:{n % 7}"],
        };
        await site.Keys.SendAsync(command);
        if (n % 64 == 10)
        {
            await site.Keys.SendAsync("SETRANGE", "large:0", "300000", "x");
        }
    }

    private static async Task WriteClaimsAsync(Site site, int n)
    {
        var body = $$"""{"subject":"churn/{{n % 9}}","predicate":"is","object":{"Integer":{{n}}},"confidence":0.5}""";
        if (await site.SendAsync("/v1/assertions", body, n) is { Status: 201 } created && n % 3 != 0)
        {
            var target = n % 3 == 1 ? "/v1/admin/retract" : "/v1/admin/redact";
            await site.SendAsync(target, $$"""{"id":"{{created.Json.GetProperty("id").GetString()}}"}""", n + 1);
        }
    }

    private static Task<HttpReply> WritePointsAsync(Site site, int n) => (n % 40) switch
    {
        13 => Query(site, $"DELETE FROM churn WHERE host = 'h{n % 3}' AND time < {n % 20}s", n),
        27 => Query(site, "DROP MEASUREMENT typed", n),
        _ => site.SendAsync(
            "/write?db=d&precision=s",
            $"churn,host=h{n % 3} v={n}i,w{n % 2}={n} {n % 20}\ntyped v={(n / 40 % 2 == 0 ? $"{n}" : "true")} {n}", n),
    };

    private static Task<HttpReply> Query(Site site, string statement, int turn) =>
        site.SendAsync($"/query?db=d&q={Uri.EscapeDataString(statement)}", "", turn);

    private Task RepeatAsync(int pauseMs, Func<int, Task> write) => Task.Run(async () =>
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(pauseMs));
        for (var n = 0; !_stop.IsCancellationRequested; n++)
        {
            await write(n);
            await pace.WaitForNextTickAsync(CancellationToken.None);
        }
    });
}
