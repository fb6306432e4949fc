using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Trefoil.Gateway.Keys;
using Trefoil.Primitives;
using Trefoil.Unit.Client;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Keys;

/// <summary>Plain clients in front, scripted nodes behind: what a client sees of a cluster that moves.</summary>
public sealed class KeyProxyTests
{
    /// <summary>Slots 15495 and 3300.</summary>
    private const string OfHigh = "a", OfLow = "b";

    private const int Middle = 8192;

    [Fact]
    public async Task Replies_leave_in_the_order_of_the_commands_and_not_of_the_nodes()
    {
        using var fast = new ManualResetEventSlim();
        await using var behind = new TwoNodes(
            low: _ =>
            {
                fast.Set();
                return "+fast\r\n";
            },
            high: _ => fast.Wait(TimeSpan.FromSeconds(4)) ? "+slow\r\n" : "-the other node was not asked meanwhile\r\n");
        await using var proxy = Proxy(behind);
        await Eventually.True("connected to both nodes", () => proxy.IsReady, TimeSpan.FromSeconds(10));

        Assert.Equal("+slow\r\n+fast\r\n+slow\r\n", await AskAsync(proxy, $"GET {OfHigh}\r\nGET {OfLow}\r\nGET {OfHigh}\r\n", lines: 3));
    }

    [Fact]
    public async Task A_slot_that_has_moved_is_followed_and_its_commands_keep_their_order()
    {
        TwoNodes nodes = null!;
        nodes = new TwoNodes(
            low: command => $"+{command[^1]}\r\n",
            high: _ => $"-MOVED {HashSlot.Of("a"u8)} {nodes.Low.Address}\r\n");
        await using var behind = nodes;
        await using var proxy = Proxy(behind);

        Assert.Equal("+1\r\n+2\r\n+3\r\n", await AskAsync(proxy, $"SET {OfHigh} 1\r\nSET {OfHigh} 2\r\nSET {OfHigh} 3\r\n", lines: 3));
        Assert.Equal(["SET a 1", "SET a 2", "SET a 3"], behind.Low.Heard.Where(command => command.StartsWith("SET", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_read_whose_reply_was_lost_is_asked_again_and_a_write_is_not()
    {
        var hangUps = 2;
        await using var behind = new TwoNodes(low: _ => "+OK\r\n", high: _ => hangUps-- > 0 ? "" : "+here\r\n");
        await using var proxy = Proxy(behind);

        Assert.Equal("+here\r\n", await AskAsync(proxy, $"GET {OfHigh}\r\n", lines: 1));
        hangUps = 1;
        Assert.StartsWith("-CONNECTIONLOST ", await AskAsync(proxy, $"INCR {OfHigh}\r\n", lines: 1), StringComparison.Ordinal);
        Assert.Single(behind.High.Heard, "INCR a");
    }

    [Theory]
    [InlineData("EVAL", "", "-CONNECTIONLOST ")]
    [InlineData("EVAL_RO", "", "-CONNECTIONLOST ")]
    [InlineData("EVAL", "-TRYAGAIN later\r\n", "-TRYAGAIN later")]
    [InlineData("EVAL", "-LOADING the cache\r\n", "-LOADING the cache")]
    [InlineData("EVAL", "-MOVED 7 elsewhere:1\r\n", "-MOVED 7 ")]
    public async Task A_script_that_may_have_run_is_sent_once(string verb, string answer, string reply)
    {
        await using var behind = new TwoNodes(low: _ => "+OK\r\n", high: _ => answer);
        await using var proxy = Proxy(behind);

        Assert.StartsWith(reply, await AskAsync(proxy, $"{verb} code 1 {OfHigh}\r\n", lines: 1), StringComparison.Ordinal);
        Assert.Single(behind.High.Heard, $"{verb} code 1 a");
    }

    [Fact]
    public async Task A_refused_script_is_sent_again_but_only_to_nodes_of_the_cluster()
    {
        await using var stranger = new ScriptedNode(_ => "+stranger\r\n");
        var answers = new ConcurrentQueue<string>();
        await using var behind = new TwoNodes(
            low: _ => "+low\r\n", high: _ => answers.TryDequeue(out var next) ? next : $"-MOVED 15495 {stranger.Address}\r\n");
        await using var proxy = Proxy(behind);

        Assert.StartsWith("-MOVED 15495 ", await AskAsync(proxy, "EVAL code 1 a\r\n", lines: 1), StringComparison.Ordinal);
        Assert.Empty(stranger.Heard);

        answers.Enqueue("-TRYAGAIN Hash slot 15495 is changing its owner\r\n");
        answers.Enqueue("-CLUSTERDOWN The cluster is down\r\n");
        answers.Enqueue($"-MOVED 15495 {behind.Low.Address}\r\n");
        Assert.Equal("+low\r\n", await AskAsync(proxy, "EVAL code 1 a\r\n", lines: 1));
    }

    [Theory]
    [InlineData("SCRIPT EXISTS x y z", "*3\r\n:1\r\n:1\r\n:0\r\n", "*3\r\n:0\r\n:1\r\n:1\r\n", "*3\r\n:0\r\n:1\r\n:0\r\n")]
    [InlineData("SCRIPT LOAD x", "$1\r\ns\r\n", "-BUSY now\r\n", "-BUSY now\r\n")]
    [InlineData("FUNCTION DELETE x", "+OK\r\n", "-BUSY now\r\n", "-BUSY now (applied on 1 of 2 primaries)\r\n")]
    [InlineData("SCRIPT KILL", "-NOTBUSY no\r\n", "+OK\r\n", "+OK\r\n")]
    [InlineData("SCRIPT KILL", "-NOTBUSY no\r\n", "-UNKILLABLE it wrote\r\n", "-UNKILLABLE it wrote\r\n")]
    public async Task What_the_primaries_say_about_scripts_becomes_one_answer(
        string command, string low, string high, string reply)
    {
        await using var behind = new TwoNodes(_ => low, _ => high);
        await using var proxy = Proxy(behind);

        Assert.Equal(reply, await AskAsync(proxy, command + "\r\n", lines: reply.Count(letter => letter == '\n')));
    }

    [Fact]
    public async Task A_primary_that_has_done_a_command_is_not_asked_again_when_another_must_be()
    {
        var refusals = 2;
        await using var behind = new TwoNodes(_ => "+OK\r\n", _ => refusals-- > 0 ? "-TRYAGAIN not now\r\n" : "+OK\r\n");
        await using var proxy = Proxy(behind);

        Assert.Equal("+OK\r\n", await AskAsync(proxy, "SCRIPT FLUSH\r\n", lines: 1));
        Assert.Single(behind.Low.Heard, "SCRIPT FLUSH");
        Assert.Equal(3, behind.High.Heard.Count(command => command == "SCRIPT FLUSH"));
    }

    [Fact]
    public async Task What_was_refused_for_a_moment_does_not_run_after_a_later_command_on_its_slot()
    {
        await using var behind = new TwoNodes(low: _ => "+OK\r\n", high: command => command[^1] == "1" ? "-TRYAGAIN not now\r\n" : "+OK\r\n");
        await using var proxy = Proxy(behind);
        await Eventually.True("connected to both nodes", () => proxy.IsReady, TimeSpan.FromSeconds(10));

        Assert.Equal("-TRYAGAIN not now\r\n+OK\r\n", await AskAsync(proxy, $"SET {OfHigh} 1\r\nSET {OfHigh} 2\r\n", lines: 2));
        Assert.Equal(["SET a 1", "SET a 2"], behind.High.Heard.Where(command => command.StartsWith("SET", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Commands_on_several_slots_become_one_answer()
    {
        await using var behind = new TwoNodes(low: command => Answer(command, "low"), high: command => Answer(command, "high"));
        await using var proxy = Proxy(behind);

        Assert.Equal("*3\r\n$4\r\nhigh\r\n$3\r\nlow\r\n$4\r\nhigh\r\n", await AskAsync(proxy, "MGET a b a\r\n", lines: 7));
        Assert.Equal(":2\r\n", await AskAsync(proxy, "DEL a b\r\n", lines: 1));
        Assert.Equal("+OK\r\n", await AskAsync(proxy, "MSET a 1 b 2\r\n", lines: 1));
        Assert.StartsWith("-CROSSSLOT ", await AskAsync(proxy, "MSETNX a 1 b 2\r\n", lines: 1), StringComparison.Ordinal);
        Assert.Contains("MSET b 2", behind.Low.Heard);

        static string Answer(string[] command, string where) => command[0] switch
        {
            "MGET" => $"*1\r\n${where.Length}\r\n{where}\r\n",
            "DEL" => ":1\r\n",
            _ => "+OK\r\n",
        };
    }

    [Fact]
    public async Task A_transaction_reaches_its_node_as_one_piece()
    {
        await using var behind = new TwoNodes(
            low: _ => "+OK\r\n",
            high: command => command[0] switch { "MULTI" => "+OK\r\n", "EXEC" => "*2\r\n+OK\r\n:2\r\n", _ => "+QUEUED\r\n" });
        await using var proxy = Proxy(behind);

        Assert.Equal(
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n:2\r\n",
            await AskAsync(proxy, "MULTI\r\nSET a 1\r\nINCR a\r\nEXEC\r\n", lines: 6));
        Assert.Equal(["MULTI", "SET a 1", "INCR a", "EXEC"], behind.High.Heard.Where(command => command is not ("CLUSTER SLOTS" or "TREFOIL.RIGHTS")));
    }

    [Fact]
    public async Task A_transaction_whose_watched_slot_has_moved_runs_nothing()
    {
        var low = new HostPort("127.0.0.1", 1);
        await using var behind = new TwoNodes(
            low: _ => "+OK\r\n",
            high: command => command[0] switch { "SET" => $"-MOVED 15495 {low}\r\n", "EXEC" => "-EXECABORT Transaction discarded because of previous errors.\r\n", _ => "+OK\r\n" });
        await using var proxy = Proxy(behind);

        Assert.Equal("+OK\r\n+OK\r\n+QUEUED\r\n*-1\r\n", await AskAsync(proxy, "WATCH a\r\nMULTI\r\nSET a 1\r\nEXEC\r\n", lines: 4));
    }

    [Fact]
    public async Task Who_does_not_know_the_password_of_the_nodes_gets_nothing_from_them()
    {
        await using var behind = new TwoNodes(low: _ => "+OK\r\n", high: _ => "+OK\r\n");
        await using var proxy = Proxy(behind, "secret");

        Assert.Equal(
            "-NOAUTH Authentication required.\r\n-WRONGPASS invalid username-password pair or user is disabled.\r\n+OK\r\n+OK\r\n",
            await AskAsync(proxy, "SET a 1\r\nAUTH wrong\r\nAUTH secret\r\nSET a 2\r\n", lines: 4));
        Assert.DoesNotContain("SET a 1", behind.High.Heard);
    }

    [Fact]
    public async Task Whatever_a_client_sends_others_are_served()
    {
        await using var behind = new TwoNodes(low: _ => "+OK\r\n", high: _ => "+OK\r\n");
        await using var proxy = Proxy(behind);
        var random = new Prng(7);
        string[] pieces = ["*3\r\n$3\r\nSET\r\n$1\r\na\r\n", "$1\r\nv\r\n", "*1\r\n$4\r\nEXEC\r\n", "MULTI\r\n", "*2\r\n$999999999\r\n", "*-1\r\n", "\r\n", "GET \"a\r\n", "MGET a b\r\n", "RESET\r\n", "HELLO 3\r\n", "$", "\0\xff"];
        for (var client = 0; client < 100; client++)
        {
            using var hostile = new TcpClient();
            await hostile.ConnectAsync(proxy.EndPoint, TestContext.Current.CancellationToken);
            var text = string.Concat(Enumerable.Range(0, random.Below(12)).Select(_ => pieces[random.Below(pieces.Length)]));
            await hostile.GetStream().WriteAsync(Encoding.Latin1.GetBytes(text), TestContext.Current.CancellationToken);
        }

        Assert.Equal("+OK\r\n", await AskAsync(proxy, "SET a 1\r\n", lines: 1));
        await Eventually.True("those who have gone are forgotten", () => proxy.Clients == 0, TimeSpan.FromSeconds(10));
    }

    [Theory]
    [InlineData("WATCH a\r\n", "-CONNECTIONLOST ")]
    [InlineData("SUBSCRIBE news\r\n", "disconnected")]
    public async Task Who_asks_a_frozen_node_to_remember_something_is_told_or_disconnected(string command, string reply)
    {
        using var end = new ManualResetEventSlim();
        var clock = new FakeClock();
        string Freeze(string[] heard) => heard[0] is "WATCH" or "SUBSCRIBE" && end.Wait(TimeSpan.FromSeconds(60)) ? "" : "+OK\r\n";
        await using var behind = new TwoNodes(Freeze, Freeze);
        await using var proxy = Proxy(behind, time: clock);
        await Eventually.True("connected to both nodes", () => Passes(clock, proxy.IsReady), TimeSpan.FromSeconds(20));

        var answer = HearAsync(proxy, command);
        await Eventually.True("it is over", () => Passes(clock, answer.IsCompleted), TimeSpan.FromSeconds(20));
        end.Set();

        Assert.StartsWith(reply, await answer, StringComparison.Ordinal);
    }

    private static async Task<string> HearAsync(KeyProxy proxy, string command)
    {
        try
        {
            return await AskAsync(proxy, command, lines: 1) is { Length: > 2 } line ? line : "disconnected";
        }
        catch (IOException)
        {
            return "disconnected";
        }
    }

    /// <summary>A fifth of a second passes, unless it is over.</summary>
    private static bool Passes(FakeClock clock, bool isOver)
    {
        if (!isOver)
        {
            clock.Advance(TimeSpan.FromSeconds(0.2));
        }

        return isOver;
    }

    private static KeyProxy Proxy(TwoNodes behind, string password = "", TimeProvider? time = null)
    {
        var proxy = KeyProxy.Listen(
            new IPEndPoint(IPAddress.Loopback, Loopback.FreePort()), [behind.Low.Address], () => password, 200, time ?? TimeProvider.System, new Prng(1), out var failure);
        Assert.Equal("", failure);
        return proxy!;
    }

    /// <summary>Sends text as a client without a library would, and returns so many lines of what comes back.</summary>
    private static async Task<string> AskAsync(KeyProxy proxy, string commands, int lines)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(proxy.EndPoint);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(commands));
        using var reader = new StreamReader(client.GetStream());
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var text = new StringBuilder();
        for (var i = 0; i < lines; i++)
        {
            text.Append(await reader.ReadLineAsync(patience.Token)).Append("\r\n");
        }

        return text.ToString();
    }

    /// <summary>One owns the lower half of the slots, the other the upper half.</summary>
    private sealed class TwoNodes : IAsyncDisposable
    {
        public TwoNodes(Func<string[], string> low, Func<string[], string> high)
        {
            Low = new ScriptedNode(command => Known(command) ?? low(command));
            High = new ScriptedNode(command => Known(command) ?? high(command));
        }

        public ScriptedNode Low { get; }

        public ScriptedNode High { get; }

        public async ValueTask DisposeAsync()
        {
            await Low.DisposeAsync();
            await High.DisposeAsync();
        }

        private string? Known(string[] command) => command[0] switch
        {
            "CLUSTER" => ScriptedNode.Slots((0, Middle - 1, Low.Address), (Middle, 16383, High.Address)),
            "AUTH" => "+OK\r\n",
            "TREFOIL.RIGHTS" => ScriptedNode.AllRights,
            _ => null,
        };
    }
}
