using System.Text;
using System.Text.Json;
using Trefoil.Assertions.Lenses;
using Trefoil.Claims;
using Trefoil.Cli;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Cli.Input;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Cli;

/// <summary>The verbs of <c>trefoil assert</c> do their whole job, or fail.</summary>
public sealed class ClaimVerbTests : IAsyncLifetime
{
    private const string Dose = """{"subject":"drug","predicate":"dose","object":{"Text":"5 mg"},"confidence":1""";
    private const string Node = "00000000000000000000000000000001";
    private const string Accepted = $$"""{"event":"claim","hlc":"5-0-{{Node}}"}""";

    private ServedCluster _source = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Url => $"http://127.0.0.1:{_source.PortOf(1)}";

    public async ValueTask InitializeAsync() => _source = await ServedCluster.StartAsync(new RangeCluster(1, [1]));

    public ValueTask DisposeAsync() => _source.DisposeAsync();

    [Fact]
    public async Task An_import_into_other_owners_gives_the_answers_and_the_export_of_its_source()
    {
        await using var target = await ServedCluster.StartAsync(new RangeCluster(2, [1], [2]));
        await target.ReplicateAsync();
        var export = await ExportOfActsAsync();

        var import = await ImportAsync(export, $"--url http://127.0.0.1:{target.PortOf(1)}");

        Assert.Equal(new(0, "12 stored, 0 known already, 0 refused\n", ""), import);
        foreach (var lens in LensKinds.Names.Where(name => name != "reliability"))
        {
            foreach (var time in (string[])["", "&asOf=5", "&asOf=7"])
            {
                var query = $"/v1/query?prefix=&explain=on&lens={lens}{time}";
                Assert.Equal(AnswersOf(await _source.AskAsync(1, query)), AnswersOf(await target.AskAsync(2, query)));
            }
        }

        Assert.Equal(export, (await RunAsync("export", $"http://127.0.0.1:{target.PortOf(2)}")).Output);

        static string AnswersOf((System.Net.HttpStatusCode, string Body) reply) =>
            JsonElement.Parse(reply.Body).GetProperty("answers").GetRawText();
    }

    [Fact]
    public async Task Without_their_histories_withdrawn_claims_are_left_out()
    {
        var export = await ExportOfActsAsync();

        var import = await ImportAsync(export, "--claims-only --dry-run");

        Assert.Equal("4 to store, 0 refused; 8 retracted or rejected claims left out\n", import.Error);
        Assert.Equal((await RunAsync("export --claims-only")).Output, import.Output);
    }

    [Theory]
    [InlineData("5", "wrong_type (/history)")]
    [InlineData("[]", "begins with the event claim")]
    [InlineData($"[{Accepted},{Accepted}]", "begins with the event claim")]
    [InlineData($"[{Accepted},", "malformed_json (/history)")]
    [InlineData("""[{"event":"claim","hlc":"5"}]""", "bad_time (/history/0/hlc)")]
    [InlineData($$"""[{{Accepted}},{"event":"vote","value":1}]""", "missing_field (/history/1)")]
    [InlineData($$"""[{{Accepted}},{"event":"vote","value":2}]""", "vote_out_of_range (/history/1/value)")]
    [InlineData($$"""[{"event":"claim","hlc":"99999999999999-0-{{Node}}"}]""", "check the clocks")]
    public async Task A_claim_with_a_faulty_history_is_refused(string history, string said)
    {
        var import = await ImportAsync($"{Dose}}}\n{Dose},\"nonce\":\"2\",\"history\":{history}}}", $"--url {Url}");

        Assert.Equal((1, "1 stored, 0 known already, 1 refused\n"), (import.Code, import.Output));
        Assert.Contains(said, import.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_history_may_be_the_first_member()
    {
        Assert.Equal(0, (await ImportAsync($"{{\"history\" : [{Accepted}] , {Dose[1..]}}}", $"--url {Url}")).Code);

        Assert.Contains(Accepted, (await RunAsync("export")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_query_prints_all_answers_and_fails_if_it_could_not_resolve_some()
    {
        using var client = new ClaimClient([Url]);
        await client.PutAllAsync(Enumerable.Range(0, 1001).Select(i => new Claim($"s/{i}", "p", 1, 1)), Token);

        Assert.Equal(1001, (await RunAsync("query --json")).Output.Count('\n'));
        foreach (var verb in (string[])["query", "explain"])
        {
            var unresolved = await RunAsync($"{verb} --lens reliability --limit 1");
            Assert.Equal(1, unresolved.Code);
            Assert.Contains("no model applies to s/0 p", unresolved.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_put_of_a_claim_that_does_not_count_fails()
    {
        const string Put = "put --subject a --predicate p --value v --confidence 1";
        await RunAsync($"retract {(await RunAsync(Put)).Output[..64]}");

        var again = await RunAsync(Put);

        Assert.Equal(1, again.Code);
        Assert.Contains("pass a new --nonce", again.Error, StringComparison.Ordinal);
    }

    private static Task<FileRun> ImportAsync(string text, string options) =>
        FileRun.OfAsync("assert import", Encoding.UTF8.GetBytes(text), options);

    /// <summary>Of three doses for each subject, the first gets a vote and the others are withdrawn.</summary>
    private async Task<string> ExportOfActsAsync()
    {
        using var client = new ClaimClient([Url], new() { Key = SigningKey.Generate() });
        foreach (var subject in (string[])["a", "b", "c", "d"])
        {
            var dose = new Claim(subject, "dose", "5 mg", 1);
            var ids = await client.PutAllAsync([dose, dose with { Value = "500 mg" }, dose with { Value = "1 g" }], Token);
            await client.VoteAsync(ids[0].Id, 0.25, Token);
            await client.ReviewAsync(ids[1].Id, "Rejected", Token);
            await client.RetractAsync(ids[2].Id, Token);
        }

        return (await RunAsync("export")).Output;
    }

    private async Task<FileRun> RunAsync(string words, string? url = null)
    {
        using StringWriter output = new() { NewLine = "\n" }, error = new() { NewLine = "\n" };
        var code = await CommandLine.RunAsync(["assert", .. words.Split(' '), "--url", url ?? Url], output, error);
        return new(code, $"{output}", $"{error}");
    }
}
