using System.Diagnostics;
using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>What a finished program left behind.</summary>
internal sealed record ToolResult(string Command, int ExitCode, string Output, string Error)
{
    /// <summary>Fails the test unless the program succeeded.</summary>
    public ToolResult Ok()
    {
        Assert.True(ExitCode == 0, $"{Command}\nexit code {ExitCode}\n{Output}{Error}");
        return this;
    }

    public override string ToString() => $"{Command}: exit code {ExitCode}\n{Output}{Error}";
}

/// <summary>Runs the real tools: redis-cli, redis-benchmark, python3, and the trefoil executable itself.</summary>
internal static class Tool
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    /// <summary>It only ends what hangs. A compiler may get a small share of a core beside other tests.</summary>
    private static readonly TimeSpan LongDeadline = TimeSpan.FromMinutes(20);

    /// <summary>What a test may run without being an interop test.</summary>
    private static readonly string[] Basics = ["trefoil", "dotnet", "bash", "cat", "env"];

    /// <summary>The executable that build.sh or a benchmark names, or else the one built with these tests.</summary>
    public static string Trefoil { get; } = Environment.GetEnvironmentVariable("TREFOIL_PROGRAM") ?? Path.Combine(AppContext.BaseDirectory, "trefoil");

    /// <summary>Whether <see cref="Trefoil"/> is the native executable.</summary>
    public static bool IsNative => !File.Exists(Trefoil + ".dll");

    /// <summary>The folder of the Node.js scripts, once their packages are installed.</summary>
    public static Lazy<Task<string>> NpmScripts { get; } = new(async () =>
    {
        var folder = Path.Combine(AppContext.BaseDirectory, "Scripts", "npm");
        (await RunLongAsync("npm", "ci", "--no-audit", "--no-fund", "--prefix", folder)).Ok();
        return folder;
    });

    /// <summary>Sends a signal such as <c>-STOP</c> with the shell's builtin, which needs no further package.</summary>
    /// <remarks>The main thread takes <c>-STOP</c>. Until it gets a core, the other threads go on serving.</remarks>
    public static async Task SignalAsync(int pid, string signal)
    {
        (await RunAsync("bash", "-c", $"kill {signal} {pid}")).Ok();
        if (signal == "-STOP" && OperatingSystem.IsLinux())
        {
            await Eventually.True($"process {pid} stops", IsStopped, Deadline);
        }

        bool IsStopped() => File.ReadAllText($"/proc/{pid}/status").Contains("State:\tT", StringComparison.Ordinal);
    }

    public static Task<ToolResult> TrefoilAsync(params string[] arguments) => RunAsync(Trefoil, arguments);

    /// <summary>Runs a verb that starts no node and asks nothing: natively, or else in this process.</summary>
    public static async Task<ToolResult> QuickVerbAsync(params string[] arguments)
    {
        if (IsNative)
        {
            return await TrefoilAsync(arguments);
        }

        using var output = new StringWriter();
        using var error = new StringWriter();
        var exitCode = await Cli.CommandLine.RunAsync(arguments, output, error).WaitAsync(Deadline);
        return new(string.Join(' ', arguments), exitCode, output.ToString(), error.ToString());
    }

    public static Task<ToolResult> RedisCliAsync(int port, params string[] arguments) =>
        RunAsync("redis-cli", ["-p", $"{port}", .. arguments]);

    /// <summary>Runs to the end; a program that does not end in time is killed and fails the test.</summary>
    public static Task<ToolResult> RunAsync(string program, params string[] arguments) => RunWithInputAsync("", program, arguments);

    /// <summary>As <see cref="RunAsync"/>, with something to read on stdin.</summary>
    public static Task<ToolResult> RunWithInputAsync(string input, string program, params string[] arguments) =>
        RunWithinAsync(Deadline, input, program, arguments);

    /// <summary>As <see cref="RunAsync"/>, for what may take longer.</summary>
    public static Task<ToolResult> RunLongAsync(string program, params string[] arguments) => RunWithinAsync(LongDeadline, "", program, arguments);

    private static async Task<ToolResult> RunWithinAsync(TimeSpan limit, string input, string program, string[] arguments)
    {
        using var process = Start(program, arguments);
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        var command = $"{Path.GetFileName(program)} {string.Join(' ', arguments)}";
        using var deadline = new CancellationTokenSource(limit);
        try
        {
            await process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{command} did not end within {limit.TotalSeconds:0} s:\n{await output}{await error}");
        }

        return new ToolResult(command, process.ExitCode, await output, await error);
    }

    /// <summary>Starts a program with its streams redirected; the caller owns it.</summary>
    public static Process Start(string program, params string[] arguments) => StartWith([], program, arguments);

    /// <summary>As <see cref="Start"/>, with further environment variables.</summary>
    public static Process StartWith(Dictionary<string, string> variables, string program, string[] arguments) =>
        Process.Start(Prepare(variables, program, arguments))!;

    /// <summary>Starts a node in its own session, as <c>trefoil local</c> does. It stops when this process ends.</summary>
    /// <remarks>
    /// Linux shares the CPU equally between sessions. In the test runner's, all such nodes together would get as much as
    /// one node of another test's local cluster, and take a minute to start.
    /// </remarks>
    public static Process StartNode(Dictionary<string, string> variables, string program, string[] arguments)
    {
        var start = Prepare(variables, program, [.. arguments, "--stop-with-stdin"]);
        start.ArgumentList.Insert(0, program);
        start.FileName = "setsid"; // It keeps the pid.
        return Process.Start(start)!;
    }

    /// <summary>As <see cref="StartNode"/>, for another server. A shell kills its session when its input closes.</summary>
    public static Process StartServer(string program, params string[] arguments)
    {
        const string UntilInputCloses = "(read -r; kill -KILL 0) <&0 &>/dev/null & exec \"$@\"";
        var start = Prepare([], program, ["bash", "-c", UntilInputCloses, "bash", program, .. arguments]);
        start.FileName = "setsid";
        return Process.Start(start)!;
    }

    private static ProcessStartInfo Prepare(Dictionary<string, string> variables, string program, string[] arguments)
    {
        Assert.True(
            InteropAttribute.IsCurrent || program == Trefoil || Basics.Contains(Path.GetFileName(program)),
            $"{program} does not come with the SDK: mark the test [Interop]");
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var argument in program == Trefoil ? QuickFounding.Apply(IoThreadSwitch.Apply(arguments)) : arguments)
        {
            start.ArgumentList.Add(argument);
        }

        // Set by tests that need it, never inherited from whoever runs them.
        foreach (var name in start.Environment.Keys.Where(n => n.StartsWith("TREFOIL_", StringComparison.Ordinal)).ToList())
        {
            start.Environment.Remove(name);
        }

        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        // Nodes in tests live for seconds, too short for profile-guided compilation to repay its cost.
        start.Environment.TryAdd("DOTNET_TieredPGO", "0");
        if (program == "dotnet" && arguments is ["build" or "pack" or "publish", ..])
        {
            start.Environment.TryAdd("DOTNET_TieredCompilation", "0"); // The SDK's precompiled code is fast enough.
        }

        start.Environment.TryAdd("DOTNET_TrefoilHeapChecks", "1");
        return start;
    }
}
