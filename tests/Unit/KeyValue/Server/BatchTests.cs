using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

/// <summary>Parsing ahead and sharing the clock change nothing that a client can see.</summary>
public sealed class BatchTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    [Fact]
    public void A_pipeline_is_answered_and_counted_like_its_commands_one_by_one()
    {
        string[] pieces =
        [
            .. new[]
            {
                "SET a 1", "set b text", "GET a", "GET b", "GET", "INCR a", "INCR b", "LPUSH l x", "RPOP l", "GET l",
                "MGET a b", "MSET {t}a 1 {t}b 2", "DEL a", "OBJECT ENCODING b", "NOSUCH a", "PING", "MULTI", "EXEC",
                "CLIENT REPLY SKIP", "RENAME a b", $"SET b {new string('v', 2000)}",
                $"SADD s {string.Join(' ', Enumerable.Range(0, 300))}",
                $"SREM s {string.Join(' ', Enumerable.Range(0, 600))}",
            }.Select(words => Encode(words)),
            "GET a\r\n", "\r\n", "*0\r\n",
        ];
        var random = new Prng(5);
        var commands = Enumerable.Range(0, 600)
            .SelectMany(_ => Enumerable.Repeat(pieces[random.Below(pieces.Length)], random.Below(4) + 1)).ToList();
        using RespSession single = new(), piped = new();

        Assert.Equal(string.Concat(commands.Select(single.Send)), piped.Send(string.Concat(commands)));
        Assert.Equal(Counts(single), Counts(piped));

        static IEnumerable<(string, long, long, long, long?)> Counts(RespSession session) =>
            from spec in session.Server.Table.All
            let counts = session.Server.Statistics.Of(spec)
            let samples = session.Server.Statistics.LatenciesOf(spec)?.Total
            select (spec.Name, counts.Calls, counts.Rejected, counts.Failed, samples);
    }

    [Fact]
    public void Scripts_in_a_pipeline_are_answered_as_one_by_one_whatever_their_count_of_keys()
    {
        const string Counter = "return(redis.call('incr',KEYS[1]or'a'))";
        var longKey = new string('k', 2000);
        string[] tails = ["", " 1", " 1 a", " 1 b", " 0 b", " 01 b", " 2 {t}a {t}b", " x a", $" 1 {longKey}"];
        string[] commands = [.. tails.SelectMany(tail => new[] { Encode($"EVAL {Counter}{tail}"), Encode("GET a") })];
        using RespSession single = new(), piped = new();
        var replies = piped.Send(string.Concat(commands));
        Assert.Equal(string.Concat(commands.Select(single.Send)), replies);
        Assert.EndsWith(":1\r\n$1\r\n2\r\n", replies);
    }

    [Fact]
    public void A_protocol_error_follows_the_replies_before_it_and_ends_the_pipeline()
    {
        using var session = new RespSession();
        Assert.Equal(
            "+OK\r\n:2\r\n-ERR Protocol error: invalid bulk length\r\n",
            session.Send(Encode("SET a 1", "INCR a") + "*1\r\n$04\r\nPING\r\n" + Encode("INCR a")));
        using var other = session.Another();
        Assert.Equal("$1\r\n2\r\n", other.Call("GET a"));
    }

    [Fact]
    public void A_login_lifts_the_limits_for_the_rest_of_the_pipeline()
    {
        using var first = new RespSession();
        first.Call("CONFIG SET requirepass secret");
        var wide = Encode("SADD s 1 2 3 4 5 6 7 8 9 10");
        using RespSession stranger = first.Another(), user = first.Another();
        Assert.Matches("^-NOAUTH.*\n-ERR.*unauthenticated multibulk length", stranger.Send(Encode("GET a") + wide));
        Assert.Equal("+OK\r\n:10\r\n", user.Send(Encode("AUTH secret") + wide));
    }

    [Fact]
    public void Commands_behind_a_parked_or_blocked_one_run_once_when_it_ends()
    {
        using var session = new RespSession();
        using var other = session.Another();
        other.Call("CLIENT PAUSE 1000000 WRITE");
        Assert.Equal("$-1\r\n$-1\r\n", session.Send(Encode("GET a", "GET a", "INCR a", "BLPOP l 0", "INCR a")));
        other.Send(Encode("PING", "CLIENT UNPAUSE"));
        Assert.Equal(":1\r\n", session.Resume());
        other.Send(Encode("GET b", "RPUSH l x"));
        Assert.Equal("*2\r\n$1\r\nl\r\n$1\r\nx\r\n:2\r\n", session.Resume());
    }

    [Fact]
    public void A_slice_ends_within_a_batch_and_what_ran_is_counted()
    {
        using var session = new RespSession();
        var bytes = Encoding.ASCII.GetBytes(Encode([.. Enumerable.Repeat("INCR a", 10)]));
        var (start, each) = (0, bytes.Length / 10);
        Assert.Equal(LoopState.Full, session.Loop.Run(bytes, ref start, bytes.Length, slice: 4 * each));
        Assert.Equal((5 * each, 5L), (start, session.Server.Statistics.Commands));
    }

    [Fact]
    public void The_slow_log_names_the_slow_one_among_quick_commands()
    {
        using var session = new RespSession();
        var store = session.Server.Store;
        var thread = new Thread(() => session.Send(Encode("SET a 1", "SET b 1", "SET c 1", "SET slow 1", "SET d 1")));
        lock (store.Table(HashSlot.Of("slow"u8)))
        {
            thread.Start();
            Assert.True(SpinWait.SpinUntil(
                () => store.TotalCount == 3 && thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin), Deadline));
            var until = Environment.TickCount64 + 40;
            Assert.True(SpinWait.SpinUntil(() => Environment.TickCount64 >= until, Deadline));
        }

        thread.Join();
        Assert.Contains(
            session.Server.Diagnostics.SlowLog.Newest(5), entry => entry.Arguments[1].AsSpan().SequenceEqual("slow"u8));
        Assert.Matches(@"cmdstat_set:calls=5,usec=\d{5,},", session.Call("INFO commandstats"));
    }

    private static string Encode(params string[] commands) =>
        string.Concat(commands.Select(words => RespSession.Encode(words.Split(' '))));
}
