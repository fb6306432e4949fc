using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Trefoil.Assertions.Model;
using Trefoil.Claims;
using Trefoil.Unit.Testing;
using Xunit;
using ClientJson = Trefoil.Claims.ClaimJson;

namespace Trefoil.Unit.Claims;

/// <summary>The server and the .NET client agree with <c>clients/vectors.json</c>.</summary>
public sealed class VectorTests
{
    private static readonly JsonNode Vectors =
        JsonNode.Parse(File.ReadAllText(Repository.PathOf("clients/vectors.json")))!;

    private static readonly SigningKey Key = SigningKey.FromPem(PemEncoding.WriteString(
        "PRIVATE KEY", Convert.FromHexString($"302e020100300506032b657004220420{Vectors["seed"]}")));

    [Fact]
    public void Claims_have_the_same_ids_and_signatures() => Assert.All(Vectors["claims"]!.AsArray(), vector =>
    {
        var wire = vector!["claim"]!.DeepClone();
        if (vector["repeat"] is { } times)
        {
            wire["object"]!["value"] = string.Concat(Enumerable.Repeat($"{wire["object"]!["value"]}", (int)times));
        }

        var claim = ClientJson.ReadClaim(JsonSerializer.SerializeToElement(wire));
        var signed = Key.Sign(claim);
        Assert.Equal($"{vector["id"]}", $"{Posted(wire.ToJsonString()).Id}");
        Assert.Equal(
            ($"{vector["id"]}", $"{vector["signedId"]}", $"{vector["signature"]}"),
            (claim.ComputeId(), signed.ComputeId(), signed.Signature));
        Assert.Null(Posted(ClientJson.Write(signed)).CheckSignature());
        Assert.True(signed.Verify());
        Assert.False(claim.Verify() || (signed with { Nonce = "other" }).Verify());
    });

    [Fact]
    public void Acts_have_the_same_signatures() => Assert.All(Vectors["acts"]!.AsArray(), vector =>
    {
        var (id, kind) = ($"{vector!["id"]}", $"{vector["kind"]}");
        var act = kind == "vote" ? Act.Vote(id, (double)vector["value"]!)
            : kind == "review" ? Act.Review(id, $"{vector["state"]}")
            : Act.Retraction(id);
        var body = Encoding.UTF8.GetBytes(act.Body(Key, (long)vector["signedAt"]!));

        Assert.Equal($"{vector["signature"]}", $"{JsonNode.Parse(body)!["signature"]}");
        Assert.Null(kind == "vote" ? ActJson.TryReadVote(body, out _)
            : kind == "review" ? ActJson.TryReadStep(body, out _)
            : ActJson.TryReadRetraction(body, out _));
    });

    [Fact]
    public void A_signature_that_anyone_can_make_does_not_verify() =>
        Assert.False(ClientJson.ReadClaim(JsonSerializer.SerializeToElement(Vectors["forged"])).Verify());

    [Fact]
    public void A_key_is_read_as_it_was_written()
    {
        Assert.Equal($"{Vectors["agent"]}", SigningKey.FromPem(Key.ToPem().ReplaceLineEndings("\r\n")).Agent);
        Assert.Contains("keygen", Assert.Throws<ArgumentException>(() => SigningKey.FromPem("secret")).Message);
    }

    [Theory]
    [InlineData("clients/python/pyproject.toml", "version = ")]
    [InlineData("clients/typescript/package.json", "\"version\": ")]
    public void A_client_has_the_version_of_the_server(string file, string name) =>
        Assert.Contains($"{name}\"{Trefoil.Sharding.Build.Version}\"", File.ReadAllText(Repository.PathOf(file)));

    private static PostedAssertion Posted(string json)
    {
        Assert.Null(AssertionJson.TryRead(Encoding.UTF8.GetBytes(json), out var posted));
        return posted!;
    }
}
