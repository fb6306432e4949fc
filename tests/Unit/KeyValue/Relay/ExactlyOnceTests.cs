using System.Text;
using System.Text.RegularExpressions;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Relay;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.KeyValue.Commands;
using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

/// <summary>What a relayed client hears when its primary ends between any two records or reply bytes.</summary>
public sealed class ExactlyOnceTests
{
    private const string Script = "return{redis.call('INCR','n'),redis.call('INCR','m')}";
    private const string Announcing = "return(redis.call('PUBLISH','c',redis.call('INCR','n')))";

    public static TheoryData<string> Pipelines =>
    [
        "INCR n|GET n|INCR n|SETNX n 0|GET n",
        "GET n|SELECT 2|INCR n|CLIENT SETNAME a|HELLO 3 SETNAME b|SELECT 0|INCR n|SELECT 3|INCR n",
        "MULTI|INCR n|SELECT 1|INCR m|EXEC|MULTI|INCR m|DISCARD|INCR m|MULTI|INCR n",
        $"EVAL {Script} 0|MGET n m|MSET a 1 b 2|RPUSH l a b|BLPOP x l 0|LMOVE l k LEFT LEFT",
    ];

    [Theory]
    [MemberData(nameof(Pipelines))]
    public void A_pipeline_has_the_same_replies_and_effects_whichever_of_its_records_survive(string pipeline)
    {
        var (expected, records) = Outcome(pipeline, surviving: null);
        for (var first = 0; first <= records; first++)
        {
            Assert.Equal(expected, Outcome(pipeline, first).Story);
            Assert.Equal(expected, Outcome(pipeline, first, second: (records - first + 1) / 2).Story);
        }
    }

    [Fact]
    public void Every_kind_of_write_carries_its_reply()
    {
        using var cut = new CutFailover();
        var (random, log) = (new Prng(1), cut.Primary.Log);
        for (var i = 0; i < 5000; i++)
        {
            var (words, next) = (WriteSamples.Draw(random, "\0\u0003abc\u000A\0", "t"), log.LastLsn + 1);
            var mayBlock = words[0].StartsWith('b') && !words[0].StartsWith("bit", StringComparison.Ordinal);
            cut.Send(mayBlock ? [["MULTI"], words, ["EXEC"]] : new[] { words });
            var replies = cut.Finish();
            var stored = replies;
            log.Visit(ref next, int.MaxValue, (_, record) =>
                stored = Encoding.Latin1.GetString(Receipt.Read(RecordNote.Of(record)).Replies));

            Assert.True(replies == stored, $"{string.Join(' ', words)} has {stored} in its record, not {replies}");
        }
    }

    [Fact]
    public void A_reply_that_was_partly_sent_continues_at_the_same_byte()
    {
        const string Expected = "$-1\r\n:1\r\n$1\r\n1\r\n:2\r\n";
        foreach (var bytes in new[] { 1, 5, 7, 12, Expected.Length, Expected.Length + 5, Expected.Length + 20 })
        {
            using var cut = new CutFailover();
            cut.Send("GET n", "INCR n", "GET n", "INCR n");
            cut.Replicate();
            cut.Deliver(bytes);

            Assert.True(cut.FailOver());
            Assert.Equal(Expected + ":3\r\n", cut.Call("INCR n"));
        }
    }

    [Fact]
    public void A_session_that_changed_back_after_the_last_checkpoint_is_restored()
    {
        using var cut = new CutFailover();
        cut.Send("INCR n", "SELECT 3");
        var first = cut.Unsent;
        cut.Send("SELECT 0", "INCR n");
        cut.Replicate();
        cut.Deliver(first);

        Assert.True(cut.FailOver());
        Assert.Equal(":1\r\n+OK\r\n+OK\r\n:2\r\n:3\r\n", cut.Call("INCR n"));
    }

    [Fact]
    public void A_read_whose_reply_was_partly_sent_closes_the_connection()
    {
        using var cut = new CutFailover();
        cut.Send("INCR n", "GET n");
        cut.Replicate();
        cut.Deliver(bytes: 6);

        Assert.False(cut.FailOver());
    }

    [Fact]
    public void A_read_that_was_sent_and_lost_is_not_repeated_after_a_later_write()
    {
        using var cut = new CutFailover();
        cut.Send("GET n");
        cut.Deliver(bytes: 0);
        cut.Send("INCR n");
        cut.Replicate();

        Assert.False(cut.FailOver());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_blocked_pop_loses_no_element(int surviving)
    {
        using var cut = new CutFailover();
        cut.Send("PING", "BLPOP l 0", "LLEN l");
        cut.Deliver();
        cut.Primary.Session.Call("RPUSH l first");
        cut.Replicate(surviving);

        Assert.True(cut.FailOver());
        cut.Primary.Session.Call("RPUSH l second");

        var popped = surviving == 0 ? "$6\r\nsecond" : "$5\r\nfirst";
        Assert.Equal($"+PONG\r\n*2\r\n$1\r\nl\r\n{popped}\r\n:0\r\n", cut.Finish());
        Assert.Equal(surviving == 0 ? ":0\r\n" : ":1\r\n", cut.Call("LLEN l"));
    }

    [Theory]
    [InlineData("BLPOP l 10")]
    [InlineData("XREAD BLOCK 10000 STREAMS s $")]
    public void A_blocked_command_keeps_its_remaining_timeout_through_two_failovers(string command)
    {
        using var cut = new CutFailover();
        cut.Call(command);
        for (var failovers = 0; failovers < 2; failovers++)
        {
            cut.Clock.Advance(TimeSpan.FromSeconds(4));
            Assert.True(cut.FailOver());
            Assert.Equal("", cut.Finish());
        }

        cut.Clock.Advance(TimeSpan.FromSeconds(1.9));
        Assert.Equal("", cut.Finish());
        cut.Clock.Advance(TimeSpan.FromSeconds(0.2));
        Assert.Equal("*-1\r\n", cut.Finish());
    }

    [Theory]
    [InlineData("XREAD BLOCK 0 STREAMS s $", 1)]
    [InlineData("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", 1)]
    [InlineData("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", 2)]
    public void A_blocked_stream_read_gets_the_entry_that_was_added_just_before_the_failover(string read, int surviving)
    {
        using var cut = new CutFailover();
        cut.Call("XADD s 1-0 f old", "XGROUP CREATE s g $");
        cut.Call(read);
        cut.Primary.Session.Call("XADD s 2-0 f new");
        cut.Replicate(surviving);

        Assert.True(cut.FailOver());
        Assert.Equal("*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n2-0\r\n*2\r\n$1\r\nf\r\n$3\r\nnew\r\n", cut.Finish());
    }

    [Fact]
    public void An_open_transaction_continues_but_not_behind_a_watch()
    {
        using var cut = new CutFailover();
        cut.Call("MULTI", "INCR n");
        cut.Call("INCR n");
        Assert.True(cut.FailOver());
        Assert.Equal("+QUEUED\r\n*3\r\n:1\r\n:2\r\n:3\r\n", cut.Call("INCR n", "EXEC"));

        cut.Send("WATCH n", "INCR other");
        cut.Replicate();
        Assert.True(cut.FailOver());
        Assert.Equal("+OK\r\n:1\r\n+OK\r\n+QUEUED\r\n*-1\r\n", cut.Call("MULTI", "INCR n", "EXEC"));
        Assert.Equal("+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:4\r\n", cut.Call("WATCH n", "MULTI", "INCR n", "EXEC"));
    }

    [Fact]
    public void A_watch_that_was_answered_makes_the_transaction_fail()
    {
        using var cut = new CutFailover();
        cut.Call("WATCH n", "MULTI", "INCR n");

        Assert.True(cut.FailOver());
        Assert.Equal("*-1\r\n$-1\r\n", cut.Call("EXEC", "GET n"));
    }

    [Fact]
    public void Scripts_of_any_client_stay_known_until_they_are_flushed()
    {
        using var cut = new CutFailover();
        var loaded = cut.Primary.Session.Call("SCRIPT", "LOAD", "return 1").Split("\r\n")[1];
        cut.Primary.Session.Call("EVAL", "return 2", "0");
        cut.Replicate();
        const string Evaluated = "7f923f79fe76194c868d7e1d0820de36700eb649";

        Assert.True(cut.FailOver());
        Assert.Equal(":1\r\n:2\r\n+OK\r\n", cut.Call($"EVALSHA {loaded} 0", $"EVALSHA {Evaluated} 0", "SCRIPT FLUSH"));
        Assert.True(cut.FailOver());
        Assert.Equal("*1\r\n:0\r\n", cut.Call($"SCRIPT EXISTS {loaded}"));
    }

    [Fact]
    public void A_replica_that_has_lost_its_scripts_gets_them_again()
    {
        using var cut = new CutFailover();
        var loaded = cut.Call("SCRIPT LOAD return(1)").Split("\r\n")[1];
        cut.Next.Log.Notes.Scripts.Clear();
        cut.Tick();
        cut.Finish();

        Assert.True(cut.FailOver());
        Assert.Equal(":1\r\n", cut.Call($"EVALSHA {loaded} 0"));
    }

    [Theory]
    [InlineData("PUBLISH c m")]
    [InlineData("MULTI|INCR n|PUBLISH c m|EXEC")]
    [InlineData("CLIENT PAUSE 1")]
    public void An_effect_outside_the_log_is_not_repeated(string pipeline)
    {
        using var cut = new CutFailover();
        using var subscriber = cut.Next.Session.Another();
        subscriber.Call("SUBSCRIBE c");
        cut.Send(pipeline.Split('|'));

        Assert.False(cut.FailOver());
        Assert.Equal(("", 0L), (subscriber.Send(""), cut.Primary.Keys.Count));
    }

    [Theory]
    [InlineData($"EVAL {Announcing} 0", ":1\r\n")]
    [InlineData($"MULTI|EVAL {Announcing} 0|EXEC", "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n")]
    public void A_repeated_script_writes_once_and_publishes(string pipeline, string replies)
    {
        using var cut = new CutFailover();
        using var subscriber = cut.Next.Session.Another();
        subscriber.Call("SUBSCRIBE c");
        cut.Send(pipeline.Split('|'));

        Assert.True(cut.FailOver());
        Assert.Equal(replies + "$1\r\n1\r\n", cut.Call("GET n"));
        Assert.Equal("*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n1\r\n", subscriber.Send(""));
    }

    [Fact]
    public void A_message_before_a_surviving_write_gets_its_stored_reply_and_later_ones_are_published()
    {
        using var cut = new CutFailover();
        cut.Send("PUBLISH c m", "INCR n");
        cut.Replicate();

        Assert.True(cut.FailOver());
        Assert.Equal(":0\r\n:1\r\n:0\r\n", cut.Call("PUBLISH c m"));
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("GET large|INCR n")]
    [InlineData("CLIENT REPLY SKIP|INCR n")]
    public void A_logged_command_whose_reply_is_not_stored_closes_the_connection(string pipeline)
    {
        using var cut = new CutFailover();
        cut.Call($"SETRANGE large {Journal.MaxReplyBytes} x");
        cut.Send(pipeline.Split('|'));
        cut.Replicate();

        Assert.False(cut.FailOver());
    }

    [Fact]
    public void No_receipt_is_not_taken_for_no_run_once_receipts_are_forgotten()
    {
        using var cut = new CutFailover();
        cut.Send("INCR n");
        cut.Replicate();
        cut.Next.Log.Notes.Receipts.Add(cut.Next.Log.LastLsn, new() { Kind = NoteKind.Begun, Id = default, Output = 0 });
        Age(cut.Next.Log.Notes.Receipts);

        Assert.False(cut.FailOver());
    }

    [Fact]
    public void A_connection_that_was_quiet_for_longer_than_receipts_last_still_resumes()
    {
        using var cut = new CutFailover();
        cut.Call("INCR n");
        using var other = new RespSession(cut.Primary.Session.Cluster, cut.Primary.Server);
        other.Call("INCR other");
        cut.Replicate();
        cut.Next.Log.Notes.Receipts.Forget(cut.Next.Log.LastLsn);
        for (var tick = 0; tick < 10; tick++)
        {
            cut.Tick();
        }

        cut.Deliver();
        cut.Send("INCR n");

        Assert.True(cut.FailOver());
        Assert.Equal(":2\r\n", cut.Finish());
    }

    [Fact]
    public void After_a_forced_failover_an_unanswered_command_closes_the_connection()
    {
        using var cut = new CutFailover();
        cut.Send("INCR n");
        var cluster = cut.Next.Session.Cluster;
        var shard = cluster.Topology.ShardOf(cluster.Self)!;
        cluster.Commit(request => new TopologyCommand.BeginElection(request, shard.Id, shard.Epoch, cluster.Self, IsForced: true));

        Assert.False(cut.FailOver());
    }

    [Fact]
    public void In_asynchronous_mode_an_unanswered_command_closes_the_connection()
    {
        using var cut = new CutFailover(ReplicationMode.Asynchronous);
        cut.Send("INCR n");

        Assert.False(cut.FailOver());
    }

    [Fact]
    public void A_password_stays_out_of_the_log_and_replies_go_only_to_their_login()
    {
        using var cut = new CutFailover();
        cut.Primary.Server.Guard.SetPassword("s3cret");
        cut.Next.Server.Guard.SetPassword("s3cret");
        cut.Call("AUTH s3cret", "INCR n");
        cut.Send("SELECT 1", "INCR n");
        cut.Replicate();
        var (next, log) = (1UL, "");
        cut.Primary.Log.Visit(ref next, int.MaxValue, (_, record) => log += Encoding.Latin1.GetString(record));

        Assert.DoesNotContain("s3cret", log, StringComparison.Ordinal);
        Assert.True(cut.FailOver());
        Assert.Equal("+OK\r\n:1\r\n", cut.Finish());

        cut.Send("INCR n");
        cut.Replicate();
        cut.Next.Server.Guard.SetPassword("changed");
        Assert.False(cut.FailOver());
        Assert.Equal("", cut.Heard);
    }

    private static void Age(Receipts receipts)
    {
        receipts.Tick(Receipts.GenerationMs);
        receipts.Tick(2 * Receipts.GenerationMs);
    }

    /// <summary>The replies, the session and the keys, after failovers that so many records survive.</summary>
    private static (string Story, int Records) Outcome(string pipeline, int? surviving, int? second = null)
    {
        using var cut = new CutFailover();
        cut.Call("CLIENT SETINFO LIB-NAME mine");
        cut.Send(pipeline.Split('|'));
        var records = cut.Unreplicated;
        foreach (var count in new[] { surviving, second + 1 }.OfType<int>())
        {
            cut.Replicate(count);
            Assert.True(cut.FailOver(), $"closed after {surviving} and {second} records");
        }

        var replies = cut.Finish() + cut.Call("EXEC", "CLIENT GETNAME", "GET n", "GET none");
        var sameIds = Regex.Replace(replies, @"id\r\n:\d+", "id");
        return (sameIds + cut.Primary.Contents(), records);
    }
}
