using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Docs;

/// <summary>The manual's examples work as shown.</summary>
public sealed class ExampleTests
{
    internal static readonly string Manual = Path.Combine(AppContext.BaseDirectory, "..", "..", "..", "..", "docs");

    public static TheoryData<string> Guides =>
        [.. Directory.GetFiles(Path.Combine(Manual, "guides")).Select(path => Path.GetFileName(path))];

    [Fact]
    [Interop]
    public Task Getting_started_works_as_shown() => AssertWorkAsync(Example.ReadAll(Read("getting-started.md")));

    [Fact]
    [Interop]
    public Task A_restore_works_as_shown_on_the_node_of_getting_started() => AssertWorkAsync(
        [.. Example.ReadAll(Read("getting-started.md")).Take(2), .. Example.ReadAll(Read("operating/backup.md"))]);

    [Theory]
    [Interop]
    [MemberData(nameof(Guides))]
    public Task A_guide_works_as_shown_on_the_node_of_getting_started(string guide)
    {
        var startAndWait = Example.ReadAll(Read("getting-started.md")).Take(2);
        return AssertWorkAsync([.. startAndWait, .. Example.ReadAll(Read($"guides/{guide}"))]);
    }

    [Theory]
    [InlineData("$ echo one two\none ...", null)]
    [InlineData("$ word=one\n$ echo $word \\\n    two\none two", null)]
    [InlineData("$ echo one\ntwo", "printed: one")]
    [InlineData("$ echo one two\none", "printed: one two")]
    [InlineData("$ echo one\no.e", "printed: one")]
    [InlineData("$ echo one", "printed: one")]
    [InlineData("$ true\n$ false\n$ true", "$ false\nfailed")]
    public async Task An_example_must_succeed_and_print_what_is_shown(string block, string? expected)
    {
        using var shell = new ExampleShell();

        var failure = await shell.FirstFailureAsync(Example.ReadAll($"```console\n{block}\n```\n"));

        Assert.True(expected is null ? failure is null : failure?.Contains(expected, StringComparison.Ordinal), failure);
    }

    [Theory]
    [InlineData("# Title\n\n    $ echo indented\n")]
    [InlineData("```console\n$ true\n```\n```console\necho no prompt\n```\n")]
    public void A_page_without_examples_or_with_a_malformed_block_fails(string page) =>
        Assert.Throws<InvalidDataException>(() => Example.ReadAll(page));

    [Fact]
    public async Task The_embedding_page_shows_a_sample_that_runs()
    {
        var directory = Directory.CreateTempSubdirectory("trefoil-sample-").FullName;
        try
        {
            var run = await Tool.RunAsync(
                "dotnet", Path.Combine(AppContext.BaseDirectory, "Trefoil.EmbeddedKeys.dll"), directory, $"{Ports.Take(5)}");

            Assert.Equal("OK\nhello\n", run.Ok().Output);
            Assert.Contains(
                $"```csharp\n{Read("samples/EmbeddedKeys/Program.cs")}```", Read("embedding.md"), StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    internal static async Task AssertWorkAsync(List<Example> examples)
    {
        using var shell = new ExampleShell();
        var failure = await shell.FirstFailureAsync(examples);
        Assert.True(failure is null, failure);
    }

    internal static string Read(string path) => File.ReadAllText(Path.Combine(Manual, path)).ReplaceLineEndings("\n");
}
