using System.Diagnostics;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Tidy;

/// <summary>Runs build.sh in a folder of its own, with a pretended SDK and pretended test programs.</summary>
public sealed class BuildScriptTests : IDisposable
{
    private const string Good = """<assembly name="x" total="7" passed="5" failed="0" skipped="2" errors="0">""";
    private const string Bad = """<assembly name="x" total="4" passed="1" failed="2" skipped="0" errors="1">""";
    private const string SoakTraits = "-trait Soak=yes -trait Soak=only";

    private readonly string _root = Directory.CreateTempSubdirectory("trefoil-build-").FullName;
    private string? _ci;

    public BuildScriptTests()
    {
        File.Copy(Repository.PathOf("build.sh"), Path.Combine(_root, "build.sh"));
        foreach (var file in Directory.GetFiles(Repository.PathOf("build"), "*.sh"))
        {
            Script($"build/{Path.GetFileName(file)}", File.ReadAllText(file));
        }

        Script("bin/dotnet", "exit 0");
        Script("bin/redis-server", "exit 0");
        Script("bin/redis-cli", "exit 0");
        Script("bin/redis-benchmark", "exit 0");
        Directory.CreateDirectory(Path.Combine(_root, "tests/Unit"));
        Directory.CreateDirectory(Path.Combine(_root, "tests/Cluster"));
        File.WriteAllText(
            Path.Combine(_root, "tests/soak-parts.txt"), "# parts\nUnit A.B C.\nCluster D\nUnit A.\nUnit\nseeds 7 20\n");
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task The_last_line_sums_all_projects()
    {
        Program("Unit", Good, 0);

        Assert.Equal((0, "5 passed, 0 failed, 2 skipped"), await Run("test", "Unit"));
        Assert.Equal((0, "10 passed, 0 failed, 4 skipped"), await Run("test", "Unit", "Unit"));
    }

    [Theory]
    [InlineData("test", "-trait- Soak=only -trait- Tier=slow -trait- Tier=interop -xml")]
    [InlineData("rest", "-trait- Soak=only -trait Tier=slow -trait Tier=interop -xml")]
    [InlineData("interop", "-trait Tier=interop")]
    [InlineData("all", "-trait- Soak=only -xml")]
    public async Task Each_tier_selects_its_own_tests(string tier, string filter)
    {
        Script("artifacts/bin/Unit/release/Trefoil.Unit", "echo \"$*\"");

        Assert.Contains($" {filter} ", (await RunForLines(tier, "Unit")).Lines[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_parts_of_the_soak_are_numbered() => Assert.Equal(
        ["1 Unit A.B C.", "2 Cluster D", "3 Unit A.", "4 Unit (all others)", "5 seeds 7 20"],
        (await RunForLines("soak", "--list")).Lines);

    [Theory]
    [InlineData("1", "-method A.B* -method C.*")]
    [InlineData("3", "-method- A.B* -method- C.* -method A.*")]
    [InlineData("4", "-method- A.B* -method- C.* -method- A.*")]
    public async Task A_soak_part_leaves_out_the_tests_of_earlier_parts(string part, string filter)
    {
        Script("artifacts/bin/Unit/release/Trefoil.Unit", "echo \"soak=$TREFOIL_SOAK ${*//Trefoil.Unit./}\"");

        var line = (await RunForLines("soak", "--part", part)).Lines[0];

        Assert.StartsWith($"soak=1 -noLogo -noColor -longRunning 300 {filter} {SoakTraits} -xml ", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_part_for_all_others_leaves_out_later_parts_too()
    {
        File.WriteAllText(Path.Combine(_root, "tests/soak-parts.txt"), "Unit\nUnit A\n");
        Script("artifacts/bin/Unit/release/Trefoil.Unit", "shift 4; echo \"$*\"");

        var line = (await RunForLines("soak", "--part", "1")).Lines[0];

        Assert.StartsWith($"-method- Trefoil.Unit.A* {SoakTraits}", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1", "1 -method A*")]
    [InlineData("3", "2 -method- A* -method B*")]
    public async Task Parts_with_the_same_line_share_its_tests(string part, string sharesAndFilter)
    {
        File.WriteAllText(Path.Combine(_root, "tests/soak-parts.txt"), "Unit A\nUnit B\nUnit B\n");
        Script("artifacts/bin/Unit/release/Trefoil.Unit", "shift 4; echo \"$TREFOIL_SOAK_SHARES ${*//Trefoil.Unit./}\"");

        var line = (await RunForLines("soak", "--part", part)).Lines[0];

        Assert.StartsWith($"{sharesAndFilter} {SoakTraits} -xml ", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_whole_soak_goes_on_after_a_part_has_failed_and_names_it()
    {
        File.WriteAllText(Path.Combine(_root, "tests/soak-parts.txt"), "seeds 7 20 calm\nUnit\n");
        Script("trefoil", "exit 1");
        Program("Unit", Good, 0);

        var (exitCode, lines) = await RunForLines("soak");

        Assert.Equal((1, "FAILED ./trefoil sim --scenario calm --seed 7 --seeds 20"), (exitCode, lines[0]));
        Assert.Equal(["part 1 FAILED", "part 2 passed"], lines[^2..].Select(line => line.Split(" in ")[0]));
    }

    [Theory]
    [InlineData("none", 0, "3 passed, 0 failed, 0 skipped")]
    [InlineData("test", 1, "2 passed, 1 failed, 0 skipped")]
    public async Task CI_runs_every_step_but_the_soak_and_prints_the_times(string failing, int exitCode, string sum)
    {
        Script(".ci/run", File.ReadAllText(Repository.PathOf(".ci/run")));
        Script("build/ui.sh", "exit 0");
        Script("build.sh", $"""
            case $1 in
                {failing} | soak) echo '0 passed, 1 failed, 0 skipped' && exit 1 ;;
                check | test | rest) echo '1 passed, 0 failed, 0 skipped' ;;
                times) echo 'the times' ;;
            esac
            """);

        var run = await RunScript(".ci/run");

        Assert.Contains("the times", run.Lines);
        Assert.Equal((exitCode, sum), (run.ExitCode, run.Lines[^1]));
    }

    [Fact]
    public async Task The_times_name_the_slowest_tests_first_and_then_each_step()
    {
        Program("Unit", Good + """
            <test id="1" name="Trefoil.A.Quick" result="Pass" time="9.5" start-rtf="0" />
            <test id="2" name="Trefoil.A.Slow(n: 1)" result="Pass" time="61.25" start-rtf="0" />
            """, 0);
        await Run("test", "Unit");

        var (_, lines) = await RunForLines("times");

        Assert.Equal(["    61 s  A.Slow(n: 1)", "     9 s  A.Quick"], lines[1..3]);
        Assert.EndsWith(" s  tests/Unit, test", lines[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Cluster", "-trait- Lane=fault", "-trait Lane=fault")]
    [InlineData("Functional", "-trait- Lane=fault")]
    [InlineData("Fault", "-trait Lane=fault")]
    public async Task The_two_lanes_divide_the_process_tests(string project, params string[] filters)
    {
        Script("artifacts/bin/Cluster/release/Trefoil.Cluster", "echo \"${*: -4:2}\"");

        Assert.Equal(filters, (await RunForLines("test", project)).Lines[..^1]);
    }

    [Theory]
    [InlineData(null, "", 0, "5 passed, 0 failed, 2 skipped")]
    [InlineData("true", "# root\n\n", 1, "5 passed, 2 failed, 0 skipped")]
    [InlineData("true", "no data\n", 1, "5 passed, 1 failed, 1 skipped")]
    [InlineData("true", "no data\nA.Cuts\n", 0, "5 passed, 0 failed, 2 skipped")]
    public async Task In_CI_a_skip_fails_unless_it_is_listed(string? ci, string listed, int exitCode, string sum)
    {
        _ci = ci;
        File.WriteAllText(Path.Combine(_root, "tests/allowed-skips.txt"), listed);
        Program("Unit", Good + """
            <test name="A.Cuts" result="Skip"><reason><![CDATA[needs root]]></reason></test>
            <test name="B.Reads" result="Skip"><reason>no data</reason></test>
            """, 0);

        Assert.Equal((exitCode, sum), await Run("test", "Unit"));
    }

    [Fact]
    public async Task A_demo_that_fails_its_check_fails_the_tests()
    {
        Program("Unit", Good, 0);
        Script("artifacts/bin/Cli/release/trefoil", "[[ $* != 'demo --check' ]]");

        Assert.Equal((1, "5 passed, 1 failed, 2 skipped"), await Run("test"));
    }

    [Fact]
    public async Task Failures_and_clean_up_errors_both_count()
    {
        Program("Unit", Bad, 1);

        Assert.Equal((1, "1 passed, 3 failed, 0 skipped"), await Run("test", "Unit"));
    }

    [Fact]
    public async Task Failed_tests_are_named_just_before_the_last_line()
    {
        const string Tests = """
            <test id="1" name="A.Holds" result="Pass" /><test id="2" name="A.Breaks" result="Fail"><traits><trait name="Soak" value="yes" /></traits>
            <failure><message><![CDATA[Expected: 0
            Actual: 66]]></message></failure></test><test id="3" name="B.Hangs" result="Fail"><failure><message>too late</message></failure></test>
            """;
        Program("Unit", Bad + Tests, 1);

        var (_, lines) = await RunForLines("test", "Unit");

        Assert.Equal(["FAILED A.Breaks: Expected: 0 Actual: 66", "FAILED B.Hangs: too late", "1 passed, 3 failed, 0 skipped"], lines);
    }

    [Fact]
    public async Task A_long_failure_keeps_its_end()
    {
        var message = $"<![CDATA[no answer: {new string('x', 5000)} at <Install>b__0]]>";
        Program("Unit", $"""{Bad}<test name="A" result="Fail"><failure><message>{message}</message></failure></test>""", 1);

        var (_, lines) = await RunForLines("test", "Unit");

        Assert.Matches(@"^FAILED A: no answer: x{279} \.\.\. x{583} at <Install>b__0$", lines[0]);
    }

    [Fact]
    public async Task A_project_that_crashes_counts_as_failed_and_old_results_do_not_hide_it()
    {
        Program("Unit", Good, 0);
        await Run("test", "Unit");
        Script("artifacts/bin/Unit/release/Trefoil.Unit", "kill -SEGV $$");

        Assert.Equal((1, "0 passed, 1 failed, 0 skipped"), await Run("test", "Unit"));
    }

    [Fact]
    public async Task A_project_that_crashes_after_its_last_test_counts_as_failed()
    {
        Program("Unit", Good, 134);

        Assert.Equal((1, "5 passed, 1 failed, 2 skipped"), await Run("test", "Unit"));
    }

    [Fact]
    public async Task A_project_without_tests_counts_as_failed()
    {
        Program("Unit", """<assembly name="x" total="0" passed="0" failed="0" skipped="0" errors="0">""", 0);

        Assert.Equal((1, "0 passed, 1 failed, 0 skipped"), await Run("test", "Unit"));
    }

    [Fact]
    public async Task A_build_that_fails_ends_with_the_line_too()
    {
        Script("bin/dotnet", "[[ $1 != build ]]");

        Assert.Equal((1, "0 passed, 1 failed, 0 skipped"), await Run("test", "Unit"));
    }

    [Theory]
    [InlineData("nonsense")]
    [InlineData("soak", "--part")]
    [InlineData("soak", "--part", "0")]
    [InlineData("soak", "--part", "6")]
    [InlineData("soak", "--part", "1,2")]
    [InlineData("soak", "long")]
    [InlineData("test", "NoSuchProject")]
    [InlineData("interop", "Fault")]
    [InlineData("dist", "no-such-platform")]
    [InlineData("bench", "no-such-benchmark")]
    public async Task What_it_does_not_know_is_a_usage_error(params string[] arguments) =>
        Assert.Equal(2, (await Run(arguments)).ExitCode);

    private void Program(string project, string results, int exitCode) => Script(
        $"artifacts/bin/{project}/release/Trefoil.{project}",
        $"while [[ $1 != -xml ]]; do shift; done\necho '{results}' >\"$2\"\nexit {exitCode}");

    private void Script(string path, string body)
    {
        var file = Path.Combine(_root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, $"#!/usr/bin/env bash\n{body}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    private async Task<(int ExitCode, string LastLine)> Run(params string[] arguments)
    {
        var (exitCode, lines) = await RunForLines(arguments);
        return (exitCode, lines[^1]);
    }

    private Task<(int ExitCode, string[] Lines)> RunForLines(params string[] arguments) =>
        RunScript("build.sh", arguments);

    private async Task<(int ExitCode, string[] Lines)> RunScript(string script, params string[] arguments)
    {
        var start = new ProcessStartInfo("bash", [Path.Combine(_root, script), .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{Path.Combine(_root, "bin")}:{Environment.GetEnvironmentVariable("PATH")}";
        start.Environment["CI"] = _ci;
        start.Environment["TREFOIL_PROGRAM"] = "./trefoil";
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await errors;
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (process.ExitCode, output.TrimEnd('\n').Split('\n'));
    }
}
