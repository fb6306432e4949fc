using System.Text;
using System.Text.Json.Nodes;
using Trefoil.Assertions.Model;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>vote, retract and review: signed if there is a key, else anonymous.</summary>
internal sealed class ActVerbs(AssertClient client, AssertionId id, SigningKey? key, bool json, TextWriter output)
{
    private readonly long _nowMs = client.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private AgentKey Agent => key?.Agent ?? AgentKey.Anonymous;

    public async Task<CliFailure?> VoteAsync(decimal value, CancellationToken cancellation) =>
        Ppm.TryFrom(value, Ppm.One, out var ppm)
            ? await SendAsync(
                "/v1/votes", new() { ["value"] = Ppm.ToDecimal(ppm) },
                ActMessage.Of(new PostedVote(id, Agent, ppm) { SignedAtMs = _nowMs }), "voted", cancellation)
            : CliFailure.Usage("assert vote: --value must be a number from -1 to 1.");

    public Task<CliFailure?> RetractAsync(CancellationToken cancellation) => SendAsync(
        "/v1/retractions", [], ActMessage.Of(new PostedRetraction(id, Agent) { SignedAtMs = _nowMs }), "retracted",
        cancellation);

    public async Task<CliFailure?> ReviewAsync(string name, CancellationToken cancellation) =>
        Lifecycles.TryParse(Encoding.UTF8.GetBytes(name), out var state)
            ? await SendAsync(
                "/v1/lifecycle", new() { ["state"] = Lifecycles.NameOf(state) },
                ActMessage.Of(new PostedStep(id, Agent, state) { SignedAtMs = _nowMs }), "reviewed", cancellation)
            : CliFailure.Usage($"assert review: --state must be one of {string.Join(", ", Lifecycles.All)}, not '{name}'.");

    private async Task<CliFailure?> SendAsync(
        string route, JsonObject body, byte[] message, string done, CancellationToken cancellation)
    {
        body["id"] = id.ToString();
        if (key is not null)
        {
            (body["agent"], body["signedAt"], body["signature"]) = (Agent.ToString(), _nowMs, key.Sign(message));
        }

        var (answer, failure) = await client.AskAsync(route, Encoding.UTF8.GetBytes(body.ToJsonString()), cancellation);
        if (failure is null)
        {
            var note = answer.Said("changed") == "true" ? done : "unchanged";
            await output.WriteLineAsync(json ? answer.GetRawText() : $"{id} {note}");
        }

        return failure;
    }
}
