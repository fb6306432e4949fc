using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;

namespace Trefoil.Claims;

/// <summary>A vote, review or retraction.</summary>
/// <param name="Route">Where it is posted.</param>
/// <param name="Kind">Its name in the signed message.</param>
/// <param name="Id">The claim.</param>
/// <param name="Ppm">A vote's value, in millionths.</param>
/// <param name="State">A review's state.</param>
internal sealed record Act(string Route, string Kind, string Id, int? Ppm = null, string? State = null)
{
    public static Act Vote(string id, double value) =>
        new("/v1/votes", "vote", IdOf(id), ClaimCodec.Millionths(value, -1, "a vote"));

    public static Act Retraction(string id) => new("/v1/retractions", "retraction", IdOf(id));

    public static Act Review(string id, string state) => new(
        "/v1/lifecycle", "review", IdOf(id),
        State: ClaimCodec.States[ClaimCodec.Name(state, ClaimCodec.States, "state")[0]]);

    public static string IdOf(string id) => id.Length == 64 && id.All(char.IsAsciiHexDigit)
        ? id.ToLowerInvariant()
        : throw new ArgumentException($"a claim's id is 64 hex digits, not '{id}'");

    /// <summary>The request's body; anonymous without a key.</summary>
    public string Body(SigningKey? key, long nowMs)
    {
        var detail = State ?? Ppm?.ToString(CultureInfo.InvariantCulture);
        var message = $"trefoil.{Kind}.v1 {Id} {key?.Agent}{(detail is null ? "" : " ")}{detail} {nowMs}";
        return ClaimJson.Write(new JsonObject
        {
            ["id"] = Id,
            ["agent"] = key?.Agent,
            ["value"] = Ppm / 1_000_000m,
            ["state"] = State,
            ["signedAt"] = key is null ? null : nowMs,
            ["signature"] = key?.Sign(Encoding.ASCII.GetBytes(message)),
        });
    }
}
