using System.Net;
using System.Text;
using Trefoil.Assertions.Model;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Assertions.Model;

public class ActSignatureTests
{
    private const string Id = "02e398ae0cd3b0798e4bab63ddbeec148201c54d7029b20905fdc45531453e68";
    private const string Agent = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
    private static readonly byte[] Seed = Convert.FromHexString("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60");

    private static readonly string Good = Vote(Id, "-0.5", -500_000, 1_700_000_000_000);

    [Fact]
    public void The_test_vector_of_the_guide_is_a_valid_vote()
    {
        var guide = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "../../../../docs/guides/assertions.md"));
        string Shown(string name) => guide.Single(line => line.StartsWith($"    {name} ", StringComparison.Ordinal))[15..];

        Assert.Null(ActJson.TryReadVote(Encoding.UTF8.GetBytes(Shown("body")), out var vote));
        Assert.Equal(Shown("message"), Encoding.ASCII.GetString(ActMessage.Of(vote!)));
        Assert.Equal(Ed25519.PublicKeyOf(Convert.FromHexString(Shown("seed"))), vote!.Agent);
        Assert.Equal(Good, Shown("body"));
    }

    [Theory]
    [InlineData("02e398", "12e398", InvalidCodes.SignatureWrong, "/signature")]
    [InlineData("-0.5", "0.5", InvalidCodes.SignatureWrong, "/signature")]
    [InlineData("1700000000000", "1700000000001", InvalidCodes.SignatureWrong, "/signature")]
    [InlineData("1700000000000", "null", InvalidCodes.MissingField, "/signedAt")]
    [InlineData("1700000000000", "1.5", InvalidCodes.IntegerOutOfRange, "/signedAt")]
    [InlineData($"\"{Agent}\"", "null", InvalidCodes.SignatureWithoutAgent, "/agent")]
    [InlineData("\"signature\":\"", "\"signature\":\"00", InvalidCodes.BadHex, "/signature")]
    public void A_changed_vote_is_refused(string old, string changed, string code, string field)
    {
        var invalid = ActJson.TryReadVote(Encoding.UTF8.GetBytes(Good.Replace(old, changed, StringComparison.Ordinal)), out var vote);

        Assert.Equal((code, field, null), (invalid?.Code, invalid?.Field, vote));
    }

    [Fact]
    public void A_retraction_takes_no_signature_but_its_own()
    {
        static string? CodeOf(string agent, string? signature) => ActJson.TryReadRetraction(
            Encoding.UTF8.GetBytes($$"""{"id":"{{Id}}","agent":"{{agent}}","signedAt":5,"signature":{{(signature is null ? "null" : $"\"{signature}\"")}}}"""),
            out _)?.Code;
        var identity = "01" + new string('0', 62);

        Assert.Null(CodeOf(Agent, Sign($"trefoil.retraction.v1 {Id} {Agent} 5")));
        Assert.Equal(InvalidCodes.MissingField, CodeOf(Agent, null));
        Assert.Equal(InvalidCodes.SignatureWrong, CodeOf(Agent, Sign($"trefoil.vote.v1 {Id} {Agent} 0 5")));
        Assert.Equal(InvalidCodes.SignatureWrong, CodeOf(Agent, Convert.ToHexString(Ed25519.Sign(Seed, AssertionId.Parse(Id)))));

        // Under the small-order identity key, this satisfies the verification equation for every message.
        Assert.Equal(InvalidCodes.SignatureWrong, CodeOf(identity, identity + new string('0', 64)));
    }

    [Fact]
    public async Task The_owner_refuses_a_replay_that_another_node_forwards()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(2, [2]));
        var claim = await cluster.AskAsync(2, "/v1/assertions", """{"subject":"a","predicate":"p","object":{"Text":"v"},"confidence":1}""");
        var (id, now) = (claim.Body.Split('"')[3], TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());

        Assert.Equal(HttpStatusCode.Created, (await cluster.AskAsync(1, "/v1/votes", Vote(id, "1", Ppm.One, now))).Status);
        Assert.Equal(HttpStatusCode.OK, (await cluster.AskAsync(2, "/v1/votes", Vote(id, "0", 0, now + 1))).Status);
        Assert.Equal(HttpStatusCode.Conflict, (await cluster.AskAsync(1, "/v1/votes", Vote(id, "1", Ppm.One, now))).Status);
    }

    private static string Sign(string message) => Convert.ToHexStringLower(Ed25519.Sign(Seed, Encoding.ASCII.GetBytes(message)));

    private static string Vote(string id, string value, int ppm, long at) =>
        $$"""{"id":"{{id}}","agent":"{{Agent}}","value":{{value}},"signedAt":{{at}},"signature":"{{Sign($"trefoil.vote.v1 {id} {Agent} {ppm} {at}")}}"}""";
}
