using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Import;

/// <summary>A running <c>trefoil kv import --follow</c>, or such an export.</summary>
internal sealed class FollowProcess(string url, int node, string verb = "import") : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    private readonly ChildProcess _process = ChildProcess.Start(
        Tool.Trefoil, ["kv", verb, url, "--follow", "--node", $"127.0.0.1:{node}"]);

    public string Said => _process.Errors;

    /// <summary>Returns once it has said so, and does <paramref name="meanwhile"/> until then.</summary>
    public Task SaysAsync(string text, Action? meanwhile = null) => Eventually.See(
        $"the {verb}", text,
        () =>
        {
            meanwhile?.Invoke();
            Assert.False(_process.HasExited, Said);
            return Task.FromResult(Said);
        },
        said => said.Contains(text, StringComparison.Ordinal), Deadline);

    public Task SignalAsync(string signal) => _process.SignalAsync(signal);

    public Task<ToolResult> EndAsync() => _process.EndAsync();

    /// <summary>SIGTERM has the effect of Ctrl-C, and is not ignored by a child of a background job.</summary>
    public async Task<ToolResult> CutOverAsync()
    {
        await SignalAsync("-TERM");
        var result = await EndAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(result.ToString());
        return result;
    }

    public void Dispose() => _process.Dispose();
}
