using System.Text;
using System.Text.Json.Nodes;
using Trefoil.Assertions.Model;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Assertions;

/// <summary>What is done in the name of a key is signed by it, on real nodes.</summary>
[Interop]
public sealed class SignedActTests : IDisposable
{
    private const string Votes = "/v1/votes";
    private const string Retractions = "/v1/retractions";
    private const string Reviews = "/v1/lifecycle";
    private const string Claims = "/v1/assertions";

    private static readonly byte[] Author = [.. Enumerable.Repeat((byte)1, 32)];
    private static readonly byte[] Other = [.. Enumerable.Repeat((byte)2, 32)];

    private readonly string _files = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private SeededNodes? _nodes;

    private static long Now => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    private string Api => _nodes![0].Api;

    public void Dispose()
    {
        _nodes?.Dispose();
        _http.Dispose();
        Directory.Delete(_files, recursive: true);
    }

    [Fact]
    public async Task Under_start_only_the_key_acts_in_its_name()
    {
        var id = await StartWithClaimAsync("start");

        Assert.Equal(["403 signature_required", "403 signature_required"], await UnsignedRemovalsAsync(id));
        Assert.Equal("403 not_the_author", await PostAsync(Retractions, new() { ["id"] = id }));
        Assert.Equal("403 not_the_author", await PostAsync(Retractions, Retraction(id, Other)));
        Assert.Equal("400 signature_wrong", await PostAsync(Retractions, With(Retraction(id, Other), "agent", KeyOf(Author))));
        Assert.Equal("403 signature_required", await PostAsync(Votes, Unsigned(Vote(id, Other, 1, Now))));
        Assert.Equal("403 signature_required", await PostAsync(Reviews, Unsigned(Review(id, Other, "Rejected", Now))));
        Assert.Equal("403 signature_required", await PostAsync(Claims, Claim("forged")));
        Assert.Equal("403 signature_required", await PostAsync(Claims + ":batch", Claim("forged")));
        Assert.Equal("201", await PostAsync(Votes, new() { ["id"] = id, ["value"] = 0 }));

        // Claims about the claim, or that differ from it only in their state, are claims of their own.
        var against = With(With(Claim("pain"), "agent", null), "lifecycle", "Rejected");
        against["parents"] = new JsonArray(new JsonObject { ["id"] = id, ["kind"] = "supersedes" });
        Assert.Equal("201", await PostAsync(Claims, With(against, "confidence", 0)));
        Assert.Contains(id, await GetAsync("/v1/query?subject=drug"), StringComparison.Ordinal);

        Assert.Equal("201", await PostAsync(Retractions, Retraction(id, Author)));
        Assert.DoesNotContain(id, await GetAsync("/v1/query?subject=drug"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_required_signatures_unsigned_acts_are_taken_but_no_wrong_or_replayed_signature()
    {
        var id = await StartWithClaimAsync("serve", "--require-signatures", "false");

        Assert.Equal("400 signature_wrong", await PostAsync(Votes, With(Vote(id, Other, 1, Now), "value", -1)));
        Assert.Equal("400 signature_expired", await PostAsync(Votes, Vote(id, Other, 1, Now - 61_000)));
        Assert.Equal("400 signature_expired", await PostAsync(Votes, Vote(id, Other, 1, Now + 600_000)));

        // The signer's clock is ahead, so each old act's time is still in the future when it is replayed.
        var ahead = Now + 50_000;
        (string Route, JsonObject Old, JsonObject New)[] pairs =
        [
            (Votes, Vote(id, Other, 1, ahead), Vote(id, Other, -1, ahead + 1)),
            (Reviews, Review(id, Other, "Rejected", ahead), Review(id, Author, "Approved", ahead + 1)),
        ];
        foreach (var (route, old, newer) in pairs)
        {
            Assert.Equal("201", await PostAsync(route, old));
            Assert.Equal("200 changed", await PostAsync(route, newer));
            Assert.Equal("409 superseded", await PostAsync(route, old));
            Assert.Equal("200", await PostAsync(route, newer));
        }

        Assert.Contains(id, await GetAsync("/v1/query?subject=drug&lifecycle=Approved"), StringComparison.Ordinal);
        Assert.Equal(["201", "201"], await UnsignedRemovalsAsync(await PostSignedAsync("fever")));
        Assert.Equal("201", await PostAsync(Claims, Claim("unsigned")));
    }

    [Fact]
    public async Task The_command_makes_a_key_and_signs_with_it()
    {
        var theirs = await StartWithClaimAsync("serve");
        var key = Path.Combine(_files, "agent.key");
        var agent = (await Tool.TrefoilAsync("assert", "keygen", key)).Ok().Output.Trim();
        Assert.Equal("600\n", (await Tool.RunAsync("stat", "-c", "%a", key)).Output);
        Assert.Equal(2, (await Tool.TrefoilAsync("assert", "keygen", key)).ExitCode);
        Task<ToolResult> RunAsync(string words, string input = "") =>
            Tool.RunWithInputAsync(input, Tool.Trefoil, ["assert", .. words.Split(' '), "--key", key, "--url", Api]);

        var id = (await RunAsync("put --subject a --predicate p --value «v» --confidence 0.5")).Ok().Output[..64];
        Assert.Equal($"{id} voted\n", (await RunAsync($"vote {id} --value -0.25")).Ok().Output);
        Assert.Equal($"{id} reviewed\n", (await RunAsync($"review {id} --state approved")).Ok().Output);
        Assert.Equal($"{id} retracted\n", (await RunAsync($"retract {id}")).Ok().Output);
        Assert.Contains($"\"agent\":\"{agent}\"", await GetAsync($"{Claims}/{id}"), StringComparison.Ordinal);
        Assert.Contains("not_the_author", (await RunAsync($"retract {theirs}")).Error, StringComparison.Ordinal);
        Assert.Contains("names agent", (await RunAsync("put -", Claim("x").ToJsonString())).Error, StringComparison.Ordinal);

        var lines = new[] { Claim("x"), With(Claim("x"), "agent", null), With(Claim("y"), "agent", agent) };
        var import = await RunAsync("import -", string.Join('\n', lines.Select(line => line.ToJsonString())));
        Assert.Equal("2 stored, 0 known already, 1 refused\n", import.Output);
        Assert.StartsWith("stdin:1: signature_required", import.Error, StringComparison.Ordinal);

        // Another node that requires signatures takes the export without any key, and a reader there verifies it.
        var exported = (await Tool.QuickVerbAsync("assert", "export", "--url", Api)).Ok().Output;
        using var elsewhere = new SeededNodes("serve", 1, 0, "--assertions", "true", "--require-signatures", "true");
        await SeededNodes.StartAsync(elsewhere.All);
        var moved =
            await Tool.RunWithInputAsync(exported, Tool.Trefoil, "assert", "import", "-", "--url", elsewhere[0].Api);
        Assert.Equal("4 stored, 0 known already, 0 refused\n", moved.Ok().Output);
        using var reader = new Trefoil.Claims.ClaimClient([elsewhere[0].Api]);
        Assert.True((await reader.GetAsync(id, TestContext.Current.CancellationToken))!.Retracted);
        Assert.True((await reader.GetAsync(theirs, TestContext.Current.CancellationToken))!.Claim.Verify());

        await File.WriteAllTextAsync(key, "no key", TestContext.Current.CancellationToken);
        Assert.Contains("is not an unencrypted Ed25519", (await RunAsync($"retract {id}")).Error, StringComparison.Ordinal);
    }

    private static string KeyOf(byte[] seed) => Ed25519.PublicKeyOf(seed).ToString();

    private static JsonObject Claim(string value) => new()
    {
        ["subject"] = "drug",
        ["predicate"] = "treats",
        ["object"] = new JsonObject { ["Text"] = value },
        ["confidence"] = 1,
        ["agent"] = KeyOf(Author),
    };

    private static JsonObject Vote(string id, byte[] seed, int value, long at) =>
        With(Signed("vote", id, seed, $"{value}000000 ", at), "value", value);

    private static JsonObject Review(string id, byte[] seed, string state, long at) =>
        With(Signed("review", id, seed, $"{state} ", at), "state", state);

    private static JsonObject Retraction(string id, byte[] seed) => Signed("retraction", id, seed, "", Now);

    private static JsonObject Signed(string kind, string id, byte[] seed, string what, long at) => new()
    {
        ["id"] = id,
        ["agent"] = KeyOf(seed),
        ["signedAt"] = at,
        ["signature"] = Convert.ToHexString(
            Ed25519.Sign(seed, Encoding.ASCII.GetBytes($"trefoil.{kind}.v1 {id} {KeyOf(seed)} {what}{at}"))),
    };

    private static JsonObject Unsigned(JsonObject act) => With(With(act, "signedAt", null), "signature", null);

    private static JsonObject With(JsonObject body, string name, JsonNode? value)
    {
        body[name] = value;
        return body;
    }

    private async Task<string> StartWithClaimAsync(string verb, params string[] flags)
    {
        _nodes = new SeededNodes(verb, 1, seeds: 0, flags);
        await SeededNodes.StartAsync(_nodes.All);
        await Eventually.Equals("readiness", "200", () => SeededNode.StatusAsync($"{Api}/readyz"), SeededNodes.Deadline);
        return await PostSignedAsync("pain");
    }

    private async Task<string> PostSignedAsync(string value)
    {
        Assert.Null(AssertionJson.TryRead(Encoding.UTF8.GetBytes(Claim(value).ToJsonString()), out var posted));
        var signature = Convert.ToHexString(Ed25519.Sign(Author, posted!.Id));
        Assert.Equal("201", await PostAsync(Claims, With(Claim(value), "signature", signature)));
        return posted.Id.ToString();
    }

    /// <summary>A retraction that only names the author, and an anonymous rejection.</summary>
    private async Task<string[]> UnsignedRemovalsAsync(string id) =>
    [
        await PostAsync(Retractions, new() { ["id"] = id, ["agent"] = KeyOf(Author) }),
        await PostAsync(Reviews, new() { ["id"] = id, ["state"] = "Rejected" }),
    ];

    private Task<string> GetAsync(string target) => _http.GetStringAsync(Api + target, TestContext.Current.CancellationToken);

    /// <summary>The status, then the problem's code or whether a stored act was changed.</summary>
    private async Task<string> PostAsync(string route, JsonObject body)
    {
        using var content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        using var response = await _http.PostAsync(Api + route, content, TestContext.Current.CancellationToken);
        var answer = JsonNode.Parse(await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken))!;
        var status = (int?)answer["status"] ?? (int)response.StatusCode;
        return $"{status} {(status == 200 && (bool?)answer["changed"] == true ? "changed" : (string?)answer["code"])}".Trim();
    }
}
