using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Machines;

namespace Trefoil.Cluster.Standby;

/// <summary>One repository for several sites, whose verbs run on machines with wrong clocks.</summary>
internal sealed class SharedRepository : IDisposable
{
    private readonly WallClocks _clocks = new();
    private int _machines;

    public TestRepository Plain { get; } = new();

    public string[] From => ["--from", Plain.Location];

    public string[] To => ["--to", Plain.Location];

    /// <summary>Runs a verb on a machine whose clock is off by so much, such as <c>+1d</c>.</summary>
    public Task<ToolResult> RunAsync(string offset, string[] arguments) =>
        Tool.RunLongAsync("env", Verb(offset, arguments));

    public BackgroundVerb Start(string offset, string[] arguments) => new(Verb(offset, arguments));

    public void Dispose()
    {
        Plain.Dispose();
        _clocks.Dispose();
    }

    private string[] Verb(string offset, string[] arguments)
    {
        Dictionary<string, string> variables = new() { ["TMPDIR"] = Plain.Folder };
        lock (_clocks)
        {
            _clocks.Attach(++_machines, variables);
            _clocks.Set(_machines, offset);
        }

        return [.. variables.Select(pair => $"{pair.Key}={pair.Value}"), Tool.Trefoil, .. arguments];
    }
}
