using System.Runtime.CompilerServices;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Scenarios;

/// <summary><c>build/lint.sh</c>, in a tree of its own.</summary>
[Interop]
[Trait(Soak.Trait, Soak.Only)] // It downloads ESLint and tsc.
public sealed class LintTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("trefoil-lint-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task New_files_are_linted_and_only_source_is_type_checked()
    {
        Write("build/lint-exempt.txt", "old.sh\n");
        Write("old.sh", "#!/bin/sh\necho $1\n");
        Write("tests/untyped.py", "def same(a):\n    return a\n");
        Write("tests/untyped.js", "export const same = (a) => a;\n");
        (await LintAsync()).Ok();

        Write("new.sh", "#!/bin/sh\necho $1\n");
        Write("tests/unused.py", "import os\n");
        Write("untyped.py", "def same(a):\n    return a\n");
        Write("tests/unused.js", "const unused = 1;\n");
        Write("untyped.ts", "export const same = (a) => a;\n");
        var result = await LintAsync();

        Assert.Equal(1, result.ExitCode);
        Assert.All(
            ["SC2086", "F401", "no-untyped-def", "no-unused-vars", "TS7006"],
            finding => Assert.Contains(finding, result.Output, StringComparison.Ordinal));
    }

    private Task<ToolResult> LintAsync([CallerFilePath] string here = "") =>
        Tool.RunLongAsync("env", "-C", _root, Path.GetFullPath(Path.Combine(here, "../../../../build/lint.sh")));

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_root, path))!);
        File.WriteAllText(Path.Combine(_root, path), text);
    }
}
