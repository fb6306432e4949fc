using System.Text.RegularExpressions;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Tidy;

/// <summary>Dependencies point one way inside each project, in the order that its README shows.</summary>
public sealed class LayerTests
{
    public static TheoryData<string> Projects() =>
    [
        .. Directory.GetDirectories(Repository.PathOf("src")).Select(folder => Path.GetFileName(folder))
            .Where(project => Sources($"src/{project}").Any(file => FolderOrder.FolderOf(file.Path) != ".")),
    ];

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_folder_uses_only_those_above_it_in_the_readme(string project)
    {
        var rows = FolderOrder.Of(File.ReadAllText(Repository.PathOf($"src/{project}/README.md")));
        var files = Sources($"src/{project}").ToList();

        Assert.Equal(
            files.Select(file => FolderOrder.FolderOf(file.Path)).Distinct().Order(),
            rows.SelectMany(row => row).Where(name => !name.EndsWith(".cs", StringComparison.Ordinal)).Order());
        Assert.All(rows, row => Assert.InRange(row.Length, 1, project is "KeyValue" or "KeyValue.Engine" ? 1 : 3));
        var violations = FolderOrder.Violations(rows, $"Trefoil.{project}", files).ToList();
        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    [Theory]
    [InlineData("using P.High;\nnamespace P.Low;", "P.High")]
    [InlineData("namespace P.Low;\nclass A(High.Top top);", "Top")]
    [InlineData("namespace P.Low;\nclass A(Root root);", "Root")]
    [InlineData("namespace P.Low;\nclass A(Base first);", null)]
    [InlineData("namespace P.Low;\nclass A(B b) { int Top => b.Root; } // Root", null)]
    public void A_use_of_a_higher_folder_is_found(string low, string? name) => Assert.Equal(
        name is null ? [] : [$"Low/A.cs uses {name}"],
        FolderOrder.Violations(
            [["Base.cs"], ["Low"], ["High"], ["."]],
            "P",
            [
                ("Low/A.cs", low), ("Root.cs", "namespace P;\ninternal class Root;"),
                ("High/Top.cs", "namespace P.High;\ninternal class Top;"),
                ("Base.cs", "namespace P;\npublic class Base;"),
            ]));

    [Fact]
    public void The_engine_s_tests_use_nothing_of_the_server() => Assert.Empty(
        from file in Sources("tests/Unit/KeyValue/Engine")
        from space in Regex.Matches(file.Text, @"Trefoil\.(Unit\.)?KeyValue\.(?!Engine\b)\w+")
        select $"{file.Path} uses {space.Value}");

    [Fact]
    public void Only_the_server_s_own_commands_reach_it_through_their_context() => Assert.Empty(
        from file in Sources("src/KeyValue")
        where FolderOrder.FolderOf(file.Path) != "Server"
            && file.Text.Contains("context.Host", StringComparison.OrdinalIgnoreCase)
        select file.Path);

    private static IEnumerable<(string Path, string Text)> Sources(string folder) =>
        Directory.EnumerateFiles(Repository.PathOf(folder), "*.cs", SearchOption.AllDirectories).Select(path =>
            (Path.GetRelativePath(Repository.PathOf(folder), path).Replace('\\', '/'), File.ReadAllText(path)));
}
