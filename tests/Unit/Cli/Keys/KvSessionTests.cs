using System.Text;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Keys;
using Trefoil.Client;
using Trefoil.Unit.Client;
using Xunit;

namespace Trefoil.Unit.Cli.Keys;

public sealed class KvSessionTests : IAsyncDisposable
{
    private readonly ScriptedNode _a, _b;
    private readonly List<string> _errors = [];

    // The reply to a command, without the last CRLF; null hangs up.
    private Func<string, string?> _answerA = _ => "+OK", _answerB = _ => "+OK";

    public KvSessionTests() => (_a, _b) = (Node(() => _answerA), Node(() => _answerB));

    private string MovedToB => $"-MOVED 1 {_b.Address}";

    public async ValueTask DisposeAsync()
    {
        await _a.DisposeAsync();
        await _b.DisposeAsync();
    }

    [Fact]
    public async Task A_redirect_takes_the_last_login_along()
    {
        _answerA = line => line == "get k" ? MovedToB : "+OK";

        await RunAsync("client setname me", "hello 3 auth ann one", "auth bob two", "get k", "ping");

        Assert.Equal("auth bob two; client setname me; HELLO 3; get k; ping", Seen(_b));
    }

    [Fact]
    public async Task Ask_is_followed_with_asking()
    {
        _answerA = _ => $"-ASK 1 {_b.Address}";

        Assert.Equal(["OK"], await RunAsync("get k"));
        Assert.Equal("ASKING; get k", Seen(_b));
    }

    [Fact]
    public async Task A_transaction_moves_if_exec_is_redirected()
    {
        _answerA = line => line == "exec" ? MovedToB : "+OK";

        await RunAsync("multi", "incr k", "exec");

        Assert.Equal("multi; incr k; exec", Seen(_b));
    }

    [Fact]
    public async Task A_transaction_whose_watched_key_has_changed_counts_as_failed()
    {
        _answerA = line => line == "exec" ? "*-1" : "+OK";

        await RunAsync("watch k", "multi", "incr k", "exec");

        Assert.Equal(["a watched key has changed, so the transaction did not run"], _errors);
    }

    [Theory]
    [InlineData("watch w,multi,incr k,incr j,exec", "its WATCH ended with an earlier connection")]
    [InlineData("multi,bad,incr k,incr j,exec", "one of its commands was refused")]
    [InlineData("multi,lost,incr k,incr j,exec", "its connection was lost")]
    public async Task A_transaction_that_cannot_move_whole_runs_nowhere(string lines, string reason)
    {
        _answerA = line => line switch { "incr k" => MovedToB, "bad" => "-ERR no", "lost" => null, _ => "+OK" };

        var printed = await RunAsync([.. lines.Split(','), "ping"]);

        Assert.Equal([$"(error) EXECABORT Transaction discarded: {reason}", "OK"], printed[^2..]);
        Assert.DoesNotMatch("incr j|exec", Seen(_a) + Seen(_b));
    }

    [Fact]
    public async Task A_command_without_a_reply_is_not_repeated()
    {
        _answerA = line => line == "incr k" ? null : "+OK";

        var printed = await RunAsync("incr k", "get k");

        Assert.EndsWith("may have run, and was not repeated.", printed[0], StringComparison.Ordinal);
        Assert.Equal("incr k; get k", Seen(_a));
    }

    [Theory]
    [InlineData("get k", "auth x; get k")]
    [InlineData("flushall", "auth x")]
    public async Task After_a_node_dies_only_commands_with_keys_go_to_another(string next, string seen)
    {
        var isDead = false;
        var nodes = $"+id {_b.Address}@1 slave primary 0 0 1 connected";
        _answerA = line => (isDead |= line == "die") ? null : line == "CLUSTER NODES" ? nodes : "+OK";
        _answerB = line => line == "COMMAND INFO get" ? "*1\r\n*4\r\n+get\r\n:2\r\n*0\r\n:1" : "+OK";

        await RunAsync("auth x", "die", next);

        Assert.Equal(seen, Seen(_b));
    }

    [Fact]
    public async Task A_command_that_did_not_run_is_sent_again()
    {
        var tries = 0;
        _answerA = line => line == "incr k" && ++tries < 3 ? "-CLUSTERDOWN The cluster is down" : ":1";

        Assert.Equal(["(integer) 1"], await RunAsync("incr k"));
        Assert.Equal(3, tries);
    }

    private static ScriptedNode Node(Func<Func<string, string?>> script) =>
        new(words => script()(string.Join(' ', words)) is { } reply ? reply + "\r\n" : "");

    /// <summary>What a node received, without the client's own questions.</summary>
    private static string Seen(ScriptedNode node) =>
        string.Join("; ", node.Heard.Where(line => line.Split(' ')[0] is not ("CLUSTER" or "COMMAND")));

    /// <returns>For each line, its reply or failure.</returns>
    private async Task<string[]> RunAsync(params string[] lines)
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var output = new MemoryStream();
        var options = new ClusterClientOptions { ConnectTimeout = TimeSpan.FromMinutes(1) };
        await using var link = new RoamingConnection(_a.Address, options, TimeProvider.System) { LearnsNodes = true };
        var printer = new ReplyPrinter(ReplyFormat.Table, output, TextWriter.Null);
        var session = new KvSession(link, printer, TimeProvider.System);
        Assert.Null(await link.ConnectAsync(_a.Address, cancellation));
        foreach (var line in lines)
        {
            var command = CommandWords.Split(Encoding.UTF8.GetBytes(line))!;
            var (error, failure) = await session.RunAsync(command, cancellation);
            _errors.AddRange(error is null ? [] : [error]);
            printer.Write(failure is null ? "" : failure.Message + "\n");
        }

        return Encoding.UTF8.GetString(output.ToArray()).TrimEnd().Split('\n');
    }
}
