using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using YamlDotNet.RepresentationModel;

namespace Trefoil.Cluster.Deploy;

/// <summary>The objects that <c>helm template</c> renders, and what a kubelet would make of them. Scalars are text.</summary>
internal sealed partial class Release(List<JsonNode> objects)
{
    public const string Name = "trefoil";
    public const string Namespace = "shop";

    public static string Chart => DeployFiles.PathOf("helm/trefoil");

    public IEnumerable<string> Kinds => objects.Select(item => $"{item["kind"]}");

    public static Task<ToolResult> TemplateAsync(string values, params string[] options) =>
        Tool.RunAsync("helm", ["template", Name, Chart, "--namespace", Namespace, "--set", values, .. options]);

    public static async Task<Release> RenderAsync(string values, params string[] options)
    {
        var yaml = new YamlStream();
        var rendered = await TemplateAsync($"image.repository=example/trefoil,{values}", options);
        yaml.Load(new StringReader(rendered.Ok().Output));
        return new([.. yaml.Documents.Select(document => JsonOf(document.RootNode))]);
    }

    public JsonNode Find(string kind, string name) =>
        objects.Single(item => $"{item["kind"]}" == kind && $"{item["metadata"]!["name"]}" == name);

    public string Secret(string name, string key) =>
        Encoding.UTF8.GetString(Convert.FromBase64String($"{Find("Secret", name)["data"]![key]}"));

    /// <summary>Makes the pod's volumes below <paramref name="root"/>, and returns its variables with paths there.</summary>
    public IEnumerable<string> Prepare(JsonNode pod, JsonNode container, string podName, string root)
    {
        var mounts = container["volumeMounts"]!.AsArray().ToDictionary(mount => $"{mount!["name"]}", mount => $"{mount!["mountPath"]}");
        foreach (var (name, path) in mounts)
        {
            Directory.CreateDirectory(root + path);
            var secret = pod["volumes"]!.AsArray().SingleOrDefault(volume => $"{volume!["name"]}" == name)?["secret"];
            foreach (var item in secret?["items"]!.AsArray() ?? [])
            {
                File.WriteAllText($"{root}{path}/{item!["path"]}", Secret($"{secret!["secretName"]}", $"{item["key"]}"));
            }
        }

        var variables = new Dictionary<string, string>();
        foreach (var variable in container["env"]!.AsArray())
        {
            var value = variable!["valueFrom"] switch
            {
                null => Reference().Replace($"{variable["value"]}", match => variables[match.Groups[1].Value]),
                var from when from["secretKeyRef"] is { } key => Secret($"{key["name"]}", $"{key["key"]}"),
                var from => $"{from["fieldRef"]!["fieldPath"]}" switch
                {
                    "metadata.name" => podName,
                    "spec.nodeName" => $"{new string('m', 200)}.machine-of-{podName}",
                    "status.podIP" => "192.0.2.1", // Only its address family counts.
                    var field => throw new InvalidOperationException($"unknown field {field}"),
                },
            };
            variables[$"{variable["name"]}"] = mounts.Values.Any(path => value.StartsWith(path, StringComparison.Ordinal)) ? root + value : value;
        }

        return variables.Select(pair => $"{pair.Key}={pair.Value}");
    }

    private static JsonNode JsonOf(YamlNode node) => node switch
    {
        YamlMappingNode map => new JsonObject(map.Select(pair => KeyValuePair.Create($"{pair.Key}", (JsonNode?)JsonOf(pair.Value)))),
        YamlSequenceNode list => new JsonArray([.. list.Select(JsonOf)]),
        _ => JsonValue.Create($"{node}"),
    };

    [GeneratedRegex(@"\$\((\w+)\)")]
    private static partial Regex Reference();
}
