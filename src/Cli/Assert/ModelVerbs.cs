using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>learn, models and forget.</summary>
internal sealed class ModelVerbs(AssertClient client, bool json, TextWriter output)
{
    /// <summary>Slightly longer than the node's own timeout.</summary>
    private static readonly TimeSpan LearningPatience = TimeSpan.FromMinutes(6);

    private static readonly string[] AgentHead = ["AGENT", "ACCURACY", "PRECISION", "CLAIMS"];

    /// <summary>Only learn has this flag.</summary>
    public bool Normalizes { get; init; }

    public async Task<CliFailure?> LearnAsync(string prefix, CancellationToken cancellation)
    {
        client.Patience = LearningPatience;
        return await AskAsync("/v1/models/learn", prefix, [], model =>
        {
            var (most, least) = (Rows(model, "mostReliable"), Rows(model, "leastReliable"));
            return Heading(model) + "\nMost reliable:\n" + TextTable.Format(AgentHead, most)
                + (least.Count == 0 ? "" : "\nLeast reliable:\n" + TextTable.Format(AgentHead, least));
        }, cancellation);
    }

    public Task<CliFailure?> ListAsync(CancellationToken cancellation) =>
        AskAsync("/v1/models", null, null, answer =>
        {
            List<string[]> rows =
            [
                .. answer.Each("models").Select(model => (string[])
                    [Prefix(model), model.Said("version"), model.Said("claims"), model.Said("agents"), Learned(model)]),
            ];
            return rows.Count == 0 ? "no models\n"
                : TextTable.Format(["PREFIX", "VERSION", "CLAIMS", "AGENTS", "LEARNED"], rows);
        }, cancellation);

    public Task<CliFailure?> ShowAsync(string prefix, CancellationToken cancellation) => AskAsync(
        "/v1/models/agents", prefix, null,
        model => Heading(model) + "\n" + TextTable.Format(AgentHead, Rows(model, "ranking")), cancellation);

    public Task<CliFailure?> ForgetAsync(string prefix, CancellationToken cancellation) =>
        AskAsync("/v1/models/forget", prefix, [], model => $"Model of {Prefix(model)} forgotten\n", cancellation);

    private static string Prefix(JsonElement model) =>
        model.Said("prefix") is { Length: > 0 } prefix ? Screen.Safe(prefix) : "''";

    private static string Learned(JsonElement model) => long.TryParse(model.Said("learnedAt"), out var ms)
        ? $"{DateTimeOffset.FromUnixTimeMilliseconds(ms):yyyy-MM-dd'T'HH':'mm':'ss'Z'}"
        : "";

    private static string Heading(JsonElement model) => $"Model of {Prefix(model)}, version {model.Said("version")}: "
        + $"{model.Said("claims")} claims by {model.Said("agents")} agents\n";

    private static List<string[]> Rows(JsonElement model, string list) =>
    [
        .. model.Each(list).Select(agent => (string[])
            [Screen.Safe(agent.Said("agent")), agent.Said("accuracy"), agent.Said("precision"), agent.Said("claims")]),
    ];

    private async Task<CliFailure?> AskAsync(
        string route, string? prefix, byte[]? body, Func<JsonElement, string> text, CancellationToken cancellation)
    {
        var target = route + AssertClient.Query([("prefix", prefix), ("normalize", Normalizes ? "on" : null)]);
        var (answer, failure) = await client.AskAsync(target, body, cancellation);
        if (failure is null)
        {
            output.Write(json ? answer.GetRawText() + "\n" : text(answer));
        }

        return failure;
    }
}
