using System.Text.Json;
using ModelContextProtocol.Client;
using Trefoil.Claims;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Compatibility;

/// <summary>What programs can use of the Python and TypeScript clients and the MCP tools, as lines.</summary>
internal static class ClientSurface
{
    public static async Task<List<string>> ReadAsync()
    {
        var clients = Path.Combine(PackedSamples.Root, "clients");
        var scripts = Path.Combine(AppContext.BaseDirectory, "Scripts");
        await LinesAsync("npm", "ci", "--include=dev", "--prefer-offline", "--no-audit", "--prefix", $"{clients}/typescript");
        return
        [
            .. await LinesAsync("/usr/bin/python3", "-B", $"{scripts}/claims_surface.py", $"{clients}/python"),
            .. await LinesAsync("node", $"{scripts}/claims_surface.mjs", $"{clients}/typescript"),
            .. await OfMcpAsync(),
        ];
    }

    private static async Task<string[]> LinesAsync(string program, params string[] arguments) =>
        (await Tool.RunLongAsync(program, arguments)).Ok().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static async Task<List<string>> OfMcpAsync()
    {
        var key = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(key, SigningKey.Generate().ToPem());
            string[] arguments = ["mcp", "--key", key, "--url", $"http://127.0.0.1:{Ports.Take()}"];
            await using var client = await McpClient.CreateAsync(
                new StdioClientTransport(new() { Command = Tool.Trefoil, Arguments = arguments }));
            var tools = await client.ListToolsAsync();
            return [.. from tool in tools from fact in Facts(tool.JsonSchema) select $"mcp {tool.Name} {fact}"];
        }
        finally
        {
            File.Delete(key);
        }
    }

    private static IEnumerable<string> Facts(JsonElement schema) =>
    [
        $"requires {schema.GetProperty("required")}",
        .. from argument in schema.GetProperty("properties").EnumerateObject()
           from rule in argument.Value.EnumerateObject()
           where rule.Name != "description"
           from allowed in Alternatives(rule.Value)
           select $"{argument.Name} {rule.Name} {allowed}",
    ];

    private static JsonElement[] Alternatives(JsonElement rule) =>
        rule.ValueKind == JsonValueKind.Array ? [.. rule.EnumerateArray()] : [rule];
}
