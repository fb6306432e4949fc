using System.Text.Json;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Reliability;

namespace Trefoil.Assertions.Learning;

/// <summary>Models as the routes show them.</summary>
internal static class ModelJson
{
    /// <summary>Agents at each end of a summary.</summary>
    private const int Extremes = 5;

    public static void WriteMembers(Utf8JsonWriter json, LearnedModel learned)
    {
        json.WriteString("prefix", learned.Prefix.Span);
        json.WriteNumber("version", learned.Version);
        json.WriteNumber("learnedAt", learned.LearnedAtMs);
        json.WriteNumber("claims", learned.Model.Claims);
        json.WriteNumber("questions", learned.Model.Questions);
        json.WriteNumber("agents", learned.Model.Agents.Count);
        if (learned.Model.Normalizes)
        {
            json.WriteBoolean("normalize", true);
        }
    }

    /// <summary>All agents, the most reliable first.</summary>
    public static void WriteRanking(Utf8JsonWriter json, ReliabilityModel model) =>
        Write(json, "ranking", Ranked(model));

    /// <summary>The two ends of the ranking, each from the outside in. No agent is in both.</summary>
    public static void WriteExtremes(Utf8JsonWriter json, ReliabilityModel model)
    {
        var ranked = Ranked(model);
        Write(json, "mostReliable", ranked.Take(Math.Min(Extremes, (ranked.Count + 1) / 2)));
        Write(json, "leastReliable", ranked.TakeLast(Math.Min(Extremes, ranked.Count / 2)).Reverse());
    }

    private static List<AgentReliability> Ranked(ReliabilityModel model) =>
        [.. model.Agents.OrderByDescending(agent => (agent.AccuracyPpm, agent.PrecisionPpm))];

    private static void Write(Utf8JsonWriter json, string name, IEnumerable<AgentReliability> agents)
    {
        json.WriteStartArray(name);
        foreach (var agent in agents)
        {
            json.WriteStartObject();
            json.WriteString("agent", agent.Agent.ToString());
            json.WriteNumber("accuracy", Ppm.ToDecimal(agent.AccuracyPpm));
            json.WriteNumber("precision", Ppm.ToDecimal(agent.PrecisionPpm));
            json.WriteNumber("claims", agent.Claims);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
