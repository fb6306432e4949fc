using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Tidy;

/// <summary>Holds every file of the repository to <see cref="TidyRules"/>.</summary>
public sealed class TidyTests
{
    private static readonly string[] TextFiles =
        ["*.cs", "*.csproj", "*.props", "*.targets", "*.slnx", "*.json", "*.md", "*.sh", "*.toml", "*.yml", "*.py", "*.mjs", "*.js", "run", "trefoil"];

    [Fact]
    public void No_function_is_longer_than_70_lines() =>
        AssertNone(Sources().SelectMany(file => TidyRules.FunctionTooLong(file.Path, file.Text)));

    [Fact]
    public void Nothing_is_left_to_do_later() =>
        AssertNone(Texts().SelectMany(file => TidyRules.BannedWord(file.Path, file.Text)));

    [Fact]
    public void Tests_wait_for_conditions_and_not_for_time() =>
        AssertNone(Sources().SelectMany(file => TidyRules.WaitsInTests(file.Path, file.Text)));

    [Fact]
    public void No_file_names_a_place_on_one_machine() =>
        AssertNone(Texts().SelectMany(file => TidyRules.MachinePath(file.Path, file.Text)));

    [Fact]
    public void No_file_names_a_package_registry() =>
        AssertNone(Texts().SelectMany(file => TidyRules.RegistryName(file.Path, file.Text)));

    [Fact]
    public void Namespaces_are_folders() => AssertNone(
        Sources().Where(file => !file.Path.StartsWith("docs/", StringComparison.Ordinal))
            .SelectMany(file => TidyRules.NamespaceIsFolder(file.Path, file.Text)));

    [Fact]
    public void Using_directives_are_in_order() => AssertNone(Sources().SelectMany(file => TidyRules.UsingsInOrder(file.Path, file.Text)));

    [Fact]
    public void Links_lead_somewhere() => AssertNone(
        Texts().Where(file => file.Path.EndsWith(".md", StringComparison.Ordinal))
            .SelectMany(file => TidyRules.DanglingLink(file.Path, file.Text, path => Path.Exists(Repository.PathOf(path)))));

    [Theory]
    [InlineData("build.sh")]
    [InlineData(".ci/run")]
    [InlineData("trefoil")]
    public void Scripts_can_be_run(string path) =>
        Assert.True(
            OperatingSystem.IsWindows() || File.GetUnixFileMode(Repository.PathOf(path)).HasFlag(UnixFileMode.UserExecute),
            $"{path} is not executable");

    private static void AssertNone(IEnumerable<string> complaints)
    {
        var list = complaints.ToArray();
        Assert.True(list.Length == 0, string.Join('\n', list));
    }

    private static IEnumerable<(string Path, string Text)> Sources() => Read("*.cs");

    private static IEnumerable<(string Path, string Text)> Texts() => TextFiles.SelectMany(Read);

    private static IEnumerable<(string Path, string Text)> Read(string pattern) =>
        Repository.Files(pattern).Select(path => (Relative(path), File.ReadAllText(path)));

    private static string Relative(string path) => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/');
}
