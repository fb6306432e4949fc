using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Deploy;

/// <summary>A server with the command line and environment that a deployment file gives it.</summary>
internal sealed class DeployedServer : IDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    private readonly IDisposable _grant = NodeLimitAttribute.Take(1);
    private readonly string[] _prefix;
    private readonly ChildProcess _process;

    /// <param name="enter">The command that runs another in the server's namespaces; empty for none.</param>
    /// <param name="directory">The working directory.</param>
    /// <param name="environment">Assignments such as <c>A=1</c>.</param>
    /// <param name="arguments">Those of the trefoil program.</param>
    public DeployedServer(string[] enter, string directory, IEnumerable<string> environment, IEnumerable<string> arguments)
    {
        Directory.CreateDirectory(directory);
        _prefix = [.. enter, "env", "-C", directory, .. environment, Tool.Trefoil];
        _process = ChildProcess.Start(_prefix[0], [.. _prefix[1..], .. arguments]);
    }

    public string Log => _process.Log;

    /// <summary>Runs trefoil in the server's environment, as <c>docker exec</c> would, until it ends like this.</summary>
    public Task ExitsAsync(int code, string output, params string[] arguments) => Eventually.See(
        string.Join(' ', arguments), $"exit code {code} and '{output}'",
        () => Tool.RunAsync(_prefix[0], [.. _prefix[1..], .. arguments]),
        result => result.ExitCode == code && (result.Output + result.Error).Contains(output, StringComparison.Ordinal),
        Deadline);

    public Task LogsAsync(string text) => _process.LogsAsync(text);

    /// <summary>SIGTERM must end it with exit code 0.</summary>
    public async Task StopAsync() => (await _process.TerminateAsync()).Ok();

    public void Kill() => _process.Kill();

    public void Dispose()
    {
        _process.Dispose();
        _grant.Dispose();
        TestContext.Current.TestOutputHelper?.WriteLine(Log);
    }
}
