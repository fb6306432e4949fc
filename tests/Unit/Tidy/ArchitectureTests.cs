using System.Reflection;
using System.Xml.Linq;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Tidy;

/// <summary>The map of ARCHITECTURE.md as a test: who may reference whom, and what a core may know of the world.</summary>
public sealed class ArchitectureTests
{
    /// <summary>Every project of src/ and exactly what it references. A new edge is a decision: argue it in docs/decisions.</summary>
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Primitives"] = [],
        ["Consensus"] = ["Primitives", "Storage.Files"],
        ["Sharding"] = ["Primitives"],
        ["Replication"] = ["Primitives", "Sharding", "Storage.Files"],
        ["Wire"] = ["Primitives"],
        ["Security"] = [],
        ["Aspire.Hosting"] = [],
        ["Claims"] = [],
        ["Http"] = ["Security"],
        ["Rpc"] = ["Http", "Primitives", "Replication", "Security", "Sharding", "Storage.Files", "Wire"],
        ["Storage.Files"] = ["Primitives"],
        ["Storage"] = ["Primitives", "Storage.Files"],
        ["Hosting"] = ["Consensus", "Primitives", "Security", "Storage.Files", "Wire"],
        ["Hosting.Testing"] = ["Consensus", "Hosting", "Primitives", "Storage.Files"],
        ["ControlPlane"] = ["Consensus", "Primitives", "Replication", "Sharding", "Storage.Files"],
        ["Client"] = ["Primitives", "Security", "Sharding", "Wire"],
        ["Admin"] = ["Client", "ControlPlane", "Primitives", "Sharding", "Wire"],
        ["KeyValue.Engine"] = ["Primitives", "Replication", "Sharding", "Storage.Files", "Wire"],
        ["KeyValue"] = ["Client", "Http", "KeyValue.Engine", "Primitives", "Replication", "Security", "Sharding", "Storage.Files", "Wire"],
        ["Assertions"] = ["Http", "Primitives", "Replication", "Rpc", "Security", "Sharding", "Storage", "Wire"],
        ["TimeSeries"] = ["Http", "Primitives", "Replication", "Rpc", "Security", "Sharding", "Storage", "Wire"],
        ["Node"] = ["Admin", "Assertions", "Client", "Consensus", "ControlPlane", "Gateway", "Hosting", "Http", "KeyValue", "KeyValue.Engine", "Primitives", "Replication", "Rpc", "Security", "Sharding", "Storage", "TimeSeries", "Wire"],
        ["Gateway"] = ["Client", "Http", "KeyValue", "Primitives", "Security", "Sharding", "TimeSeries", "Wire"],
        ["Simulator"] = ["Admin", "Assertions", "Consensus", "ControlPlane", "KeyValue", "KeyValue.Engine", "Primitives", "Replication", "Sharding", "Storage", "TimeSeries", "Wire"],
        ["Backup"] = ["Assertions", "KeyValue.Engine", "Primitives", "Sharding", "Storage.Files", "TimeSeries"],
        ["Cli"] = ["Admin", "Assertions", "Backup", "Claims", "Client", "ControlPlane", "Gateway", "Node", "Primitives", "Security", "Simulator", "Wire"],
    };

    private static readonly string[] Cores =
        ["Consensus", "ControlPlane", "Primitives", "Replication", "Sharding", "Simulator", "Wire"];

    /// <summary>The simulator is the world of the engine inside it: it gives it a clock, asks whether its work is done, and makes events of what it awaits. It waits for nothing.</summary>
    private static readonly string[] GivenBySimulator =
    [
        "System.TimeProvider", "System.Threading.ITimer", "System.Threading.TimerCallback", "System.Threading.CancellationToken",
        "System.Threading.SynchronizationContext", "System.Threading.SendOrPostCallback", "System.Threading.Tasks.Task", "System.Threading.Tasks.Task`1", "System.Threading.Tasks.TaskCreationOptions",
        "System.Threading.Tasks.TaskCompletionSource`1", "System.Threading.Tasks.ValueTask", "System.Threading.Tasks.ValueTask`1",
    ];

    [Fact]
    public void Each_project_references_exactly_the_projects_the_map_allows()
    {
        var actual = Projects().ToDictionary(project => Path.GetFileNameWithoutExtension(project), References);

        Assert.Equal(
            Allowed.OrderBy(pair => pair.Key).Select(pair => $"{pair.Key}: {string.Join(' ', pair.Value)}"),
            actual.OrderBy(pair => pair.Key).Select(pair => $"{pair.Key}: {string.Join(' ', pair.Value)}"));
    }

    [Fact]
    public void Each_reference_is_used()
    {
        var unused = Projects().Where(project => References(project).Length > 0).SelectMany(project =>
        {
            var used = AssemblyOf(Path.GetFileNameWithoutExtension(project)).GetReferencedAssemblies().Select(name => name.Name).ToHashSet();
            return References(project)
                .Where(reference => !used.Contains($"Trefoil.{reference}"))
                .Select(reference => $"{Path.GetFileNameWithoutExtension(project)} lists {reference} and uses nothing of it");
        });

        Assert.True(!unused.Any(), string.Join('\n', unused));
    }

    [Fact]
    public void The_cores_are_marked_as_cores_so_that_the_analyzer_fences_them()
    {
        var marked = Projects()
            .Where(project => XDocument.Load(project).Descendants("Purity").Any(purity => purity.Value == "Core"))
            .Select(Path.GetFileNameWithoutExtension);

        Assert.Equal(Cores, marked.Order());
    }

    [Theory]
    [MemberData(nameof(CoreNames))]
    public void A_core_knows_no_task_clock_thread_lock_stream_or_socket(string core) =>
        Assert.Empty(OutsideWorld.MentionedBy(AssemblyOf(core)).Except(core == "Simulator" ? GivenBySimulator : []));

    [Fact]
    public void The_fence_sees_what_it_should() =>
        Assert.Superset(
            new HashSet<string> { "System.Threading.Tasks.Task", "System.TimeProvider", "System.Threading.Lock", "System.IO.File" },
            OutsideWorld.MentionedBy(typeof(ArchitectureTests).Assembly).ToHashSet());

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        var solution = File.ReadAllText(Repository.PathOf("Trefoil.slnx"));
        var all = Repository.Files("*.csproj").Select(path => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/'));

        Assert.DoesNotContain(all, path => !solution.Contains($"\"{path}\"", StringComparison.Ordinal));
    }

    public static TheoryData<string> CoreNames() => [.. Cores];

    private static IEnumerable<string> Projects() =>
        Repository.Files("*.csproj").Where(path => path.StartsWith(Repository.PathOf("src"), StringComparison.Ordinal));

    private static string[] References(string project) =>
        [.. XDocument.Load(project).Descendants("ProjectReference")
            .Select(reference => Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value))
            .Order(StringComparer.Ordinal)];

    private static Assembly AssemblyOf(string project) => Assembly.Load(project == "Cli" ? "trefoil" : $"Trefoil.{project}");
}
