using System.Text;
using System.Text.Json;
using Trefoil.Claims;
using Trefoil.Cli;
using Trefoil.Cli.Mcp;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Cli.Input;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Claims;

/// <summary>Statements that are dated, repeated or were erased, in the tools, the client and the command.</summary>
public sealed class StatementTests : IAsyncLifetime
{
    private static readonly SigningKey Key = SigningKey.Generate();

    private readonly List<string> _warnings = [];
    private ServedCluster _cluster = null!;
    private ClaimClient _client = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Url => $"http://127.0.0.1:{_cluster.PortOf(1)}";

    public async ValueTask InitializeAsync()
    {
        _cluster = await ServedCluster.StartAsync(new RangeCluster(1, [1]));
        _client = new([Url], new() { Key = Key, OnWarning = _warnings.Add, Timeout = TimeSpan.FromMinutes(2) });
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("2999-01-01", null)]
    [InlineData("2015-01-01", "2018-01-01")]
    public async Task Set_claim_refuses_another_period_and_todays_value_stays(string from, string? to)
    {
        await SayAsync("set_claim", "Now", "2020-01-01", "2999-01-01");

        Assert.Contains("use record_claim for a past or future period", await SayAsync("set_claim", "Other", from, to));
        Assert.Contains("\"value\":\"Now\"", await CallAsync("ask", new { subject = "ann" }));
    }

    [Fact]
    public async Task A_claim_about_the_past_is_stored_once_and_found_by_search_and_for_any_time()
    {
        await SayAsync("record_claim", "Past", "2015-01-01", "2018-01-01");
        await SayAsync("record_claim", "Past", "2015-01-01", "2018-01-01");

        Assert.Equal(1, _cluster.ServiceOf(1).Counts.Claims);
        Assert.DoesNotContain("Past", await CallAsync("ask", new { subject = "ann" }));
        Assert.Contains("Past", await CallAsync("ask", new { subject = "ann", valid_at = "any" }));
        Assert.Contains("employer", await CallAsync("search_subjects", new { contains = "ann" }));
    }

    [Fact]
    public async Task A_repeated_set_claim_stores_nothing_unless_its_agent_has_said_something_else_since()
    {
        var first = await SayAsync("set_claim", "A");
        await _client.PutAsync(new("ann", "employer", "B", 1) { Agent = SigningKey.Generate().Agent }, Token);
        Assert.Equal(first, await SayAsync("set_claim", "A"));
        Assert.Equal(2, _cluster.ServiceOf(1).Counts.Claims);

        await SayAsync("record_claim", "C");
        Assert.NotEqual(first, await SayAsync("set_claim", "A"));
        Assert.DoesNotContain("\"value\":\"C\"", await CallAsync("ask", new { subject = "ann" }));
    }

    [Fact]
    public async Task What_was_erased_is_recorded_again_once_and_a_client_is_told_how()
    {
        var id = JsonElement.Parse(await SayAsync("record_claim", "A")).GetProperty("id").GetString();
        await _cluster.AskAsync(1, "/v1/admin/redact", $$"""{"id":"{{id}}"}""");

        var again = await SayAsync("record_claim", "A");
        Assert.Contains("\"created\":true", again);
        Assert.Equal(
            again.Replace("\"created\":true", "\"created\":false", StringComparison.Ordinal),
            await SayAsync("record_claim", "A"));

        var same = new Claim("ann", "employer", "A", 1) { SourceUri = "chat" };
        foreach (var put in (Task[])[_client.PutAsync(same, Token), _client.PutAllAsync([same], Token)])
        {
            var refusal = await Assert.ThrowsAsync<ClaimException>(() => put);
            Assert.Contains("give the claim a new nonce", refusal.Message);
        }
    }

    [Theory]
    [InlineData(1, 2, true)]
    [InlineData(1L << 44, 1L << 45, true)]
    [InlineData(1, 1L << 45, false)]
    public async Task The_client_and_the_command_warn_of_an_update_that_is_not_valid_now(long from, long to, bool warns)
    {
        var key = Path.GetTempFileName();
        await File.WriteAllTextAsync(key, Key.ToPem(), Token);
        var claim = new Claim("a", "p", 1, 1) { ValidFrom = from, ValidTo = to };
        using StringWriter output = new(), error = new();

        await _client.SetAsync(claim, Token);
        var flags = $"--subject a --predicate p --value v --confidence 1 --valid-from {from} --valid-to {to}";
        var code = await CommandLine.RunAsync(
            ["assert", "set", .. flags.Split(' '), "--key", key, "--url", Url], output, error);
        var import = await FileRun.OfAsync(
            "assert import", Encoding.UTF8.GetBytes(ClaimJson.Write(claim)), $"--set --key {key} --url {Url}");
        File.Delete(key);

        Assert.Equal((0, 0), (code, import.Code));
        Assert.All(
            [string.Concat(_warnings), $"{error}", import.Error],
            said => Assert.Equal(warns, said.Contains("this update is not valid now", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_tool_and_the_command_say_that_an_answer_about_the_past_is_not_final()
    {
        await SayAsync("record_claim", "A");
        using StringWriter output = new(), error = new();

        await CommandLine.RunAsync(["assert", "query", "--as-of", "2999-01-01", "--url", Url], output, error);

        Assert.Contains("is not final", $"{error}");
        Assert.Contains("is not final", await CallAsync("ask", new { subject = "ann", as_of = "2999-01-01" }));
        Assert.DoesNotContain("is not final", await CallAsync("ask", new { subject = "ann" }));
    }

    private Task<string> SayAsync(string tool, string value, string? from = null, string? to = null) => CallAsync(
        tool,
        new
        {
            subject = "ann",
            predicate = "employer",
            value,
            confidence = 1,
            source = "chat",
            valid_from = from,
            valid_to = to,
        });

    private async Task<string> CallAsync(string tool, object arguments)
    {
        var given = JsonSerializer.SerializeToElement(arguments).Deserialize<Dictionary<string, JsonElement>>();
        var result = await new ClaimTools(_client).All.Single(each => each.Name == tool).CallAsync(given, Token);
        return ((ModelContextProtocol.Protocol.TextContentBlock)result.Content[0]).Text;
    }
}
