using System.Net;
using Trefoil.Claims;
using Xunit;

namespace Trefoil.Unit.Claims;

public sealed class RetryTests
{
    private const string Stored = """{"status":201,"id":"1","created":true}""";

    private static readonly Claim Sky = new("sky", "is", "blue", 1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_request_goes_on_to_the_next_address_and_later_ones_stay_there()
    {
        using var nodes = new Script("refuse", """503 {"code":"starting"}""", $"201 {Stored}", $"201 {Stored}");
        using var client = nodes.Client();

        await client.PutAsync(Sky, Token);
        await client.PutAsync(Sky, Token);

        Assert.Equal(["a", "b", "c", "c"], nodes.Hosts);
    }

    [Fact]
    public async Task A_connection_that_is_reset_at_once_is_retried()
    {
        using var nodes = new Script("reset", $"201 {Stored}");
        using var client = nodes.Client();

        await client.PutAsync(Sky, Token);

        Assert.Equal(["a", "b"], nodes.Hosts);
    }

    [Fact]
    public async Task A_node_that_hangs_costs_one_attempt()
    {
        using var nodes = new Script("hang", $"201 {Stored}");
        using var link = new HttpClient(nodes);
        var patient = new NodeLink(link, [new("http://a"), new("http://b")], TimeProvider.System)
        {
            AttemptTimeout = TimeSpan.FromMilliseconds(500),
            Retries = NodeLink.Within(TimeSpan.FromMinutes(1), 2),
        };

        Assert.Equal(Stored.Length, await patient.SendAsync("/", null, body => body.Length, Token));
    }

    [Fact]
    public async Task A_refusal_is_not_retried_and_names_its_line()
    {
        using var nodes = new Script(
            $$"""200 {{Stored}}{{'\n'}}{"status":400,"code":"too_long","field":"/nonce","detail":"shorten it"}""");
        using var client = nodes.Client();

        var error = await Assert.ThrowsAsync<ClaimException>(() => client.PutAllAsync([Sky, Sky], Token));

        Assert.Equal(
            (400, "too_long", "claims[1]: too_long (/nonce): shorten it"), (error.Status, error.Code, error.Message));
    }

    [Fact]
    public async Task A_batch_whose_line_lacks_copies_is_sent_again()
    {
        using var nodes = new Script("""200 {"status":504,"code":"copies_missing"}""", $"200 {Stored}");
        using var client = nodes.Client();

        Assert.Equal([new("1", true, false)], await client.PutAllAsync([Sky], Token));
    }

    [Fact]
    public async Task A_superseded_vote_is_signed_again()
    {
        using var nodes = new Script("""409 {"code":"superseded"}""", "200 {}");
        using var client = nodes.Client();

        await client.VoteAsync(Sky.ComputeId(), 1, Token);

        Assert.Equal(2, nodes.Bodies.Distinct().Count());
    }

    [Fact]
    public async Task After_the_timeout_the_last_failure_is_thrown()
    {
        using var nodes = new Script("refuse");
        using var client = nodes.Client(TimeSpan.FromMilliseconds(300));

        var error = await Assert.ThrowsAsync<ClaimException>(() => client.PutAsync(Sky, Token));

        Assert.Equal((0, "unreachable"), (error.Status, error.Code));
    }

    [Theory]
    [InlineData("a", "http://a:18180/")]
    [InlineData("a:80", "http://a/")]
    [InlineData("[::1]", "http://[::1]:18180/")]
    [InlineData("https://a", "https://a/")]
    public async Task An_address_needs_neither_scheme_nor_port(string typed, string root)
    {
        using var nodes = new Script("400 {}");
        using var client = new ClaimClient([typed], new() { Handler = nodes });

        await Assert.ThrowsAsync<ClaimException>(() => client.PutAsync(Sky, Token));

        Assert.Equal(root, new Uri(nodes.Last!, "/").ToString());
    }

    [Fact]
    public void A_user_without_a_password_is_refused() => Assert.Contains(
        "needs a Password",
        Assert.Throws<ArgumentException>(() => new ClaimClient(["http://a"], new() { User = "ann" })).Message);

    [Theory]
    [InlineData("5-0-a", "6-0-a", false, "7-0-a")]
    [InlineData("5-0-a", "7-1-a", false, "7-1-a")]
    [InlineData("5-0-a", "9-0-b", false, "7-0-a")]
    [InlineData("5-0-a", "6-0-b", true, "6-0-b")]
    [InlineData("7-0-a", "6-0-b", false, "6-0-b")]
    public void A_slow_read_does_not_set_the_session_back(string sent, string received, bool isWrite, string expected)
    {
        var session = new Session { Token = "7-0-a" };
        session.Update(sent, received, isWrite);
        Assert.Equal(expected, session.Token);
    }

    /// <summary>Answers requests in turn, and repeats its last answer.</summary>
    private sealed class Script(params string[] answers) : HttpMessageHandler
    {
        public List<string> Hosts { get; } = [];

        public Uri? Last { get; private set; }

        public List<string> Bodies { get; } = [];

        public ClaimClient Client(TimeSpan? timeout = null) => new(
            ["http://a", "http://b", "http://c"],
            new() { Handler = this, Key = SigningKey.Generate(), Timeout = timeout ?? TimeSpan.FromMinutes(1) });

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken ended)
        {
            var answer = answers[Math.Min(Hosts.Count, answers.Length - 1)];
            Hosts.Add(request.RequestUri!.Host);
            Last = request.RequestUri;
            Bodies.Add(request.Content is { } content ? await content.ReadAsStringAsync(ended) : "");
            await (answer == "hang" ? new TaskCompletionSource().Task.WaitAsync(ended) : Task.CompletedTask);
            return answer == "refuse" ? throw new HttpRequestException("refused")
                : answer == "reset" ? throw new System.Net.Sockets.SocketException()
                : new(Enum.Parse<HttpStatusCode>(answer[..3])) { Content = new StringContent(answer[4..]) };
        }
    }
}
