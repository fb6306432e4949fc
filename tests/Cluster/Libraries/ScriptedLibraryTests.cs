using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Sharing;
using Xunit;

namespace Trefoil.Cluster.Libraries;

/// <summary>Libraries of Node.js and Python. The assertions are in <c>Scripts</c>, and hold on Valkey too.</summary>
[Interop]
public sealed class ScriptedLibraryTests(SharedClusters clusters) : SharedClusterTest(clusters)
{
    public static TheoryData<Entry> Entries { get; } = [.. Enum.GetValues<Entry>()];

    [Theory]
    [MemberData(nameof(Entries))]
    public Task Rate_limiter_flexible_shares_one_limit_between_two_clients(Entry entry) =>
        NodeAsync(entry, "rate_limiter.js");

    [Theory]
    [MemberData(nameof(Entries))]
    public Task The_classic_adapter_joins_two_socket_io_servers(Entry entry) =>
        NodeAsync(entry, "socket_io.js", "classic");

    [Theory]
    [MemberData(nameof(Entries))]
    public Task The_sharded_adapter_joins_two_socket_io_servers(Entry entry) =>
        NodeAsync(entry, "socket_io.js", "sharded");

    [Theory]
    [MemberData(nameof(Entries))]
    public Task BullMQ_runs_jobs_delays_retries_and_flows_and_reports_their_events(Entry entry) =>
        NodeAsync(entry, "bullmq.js");

    /// <summary>RQ has no cluster client, and its transactions span slots.</summary>
    [Fact]
    public Task An_RQ_worker_runs_jobs_and_keeps_their_results() =>
        PythonAsync("rq_jobs.py", $"{Clusters.Port(Entry.Standalone)}");

    [Theory]
    [MemberData(nameof(Entries))]
    public Task Node_redis_caches_reads_until_another_client_writes(Entry entry) => NodeAsync(entry, "client_cache.js");

    /// <summary>Celery has no cluster client, and its transactions span slots.</summary>
    [Fact]
    public Task A_Celery_worker_runs_tasks_chains_chords_and_retries()
    {
        var server = $"redis://127.0.0.1:{Clusters.Port(Entry.Standalone)}";
        return PythonAsync("celery_tasks.py", $"{server}/0", $"{server}/2");
    }

    /// <summary>It has no cluster client either. <c>set_many</c> is a transaction, so the gateway needs a hash tag.</summary>
    [Theory]
    [InlineData(Entry.Standalone, 1, "django")]
    [InlineData(Entry.Gateway, 0, "{django}")]
    public Task Django_redis_caches_counts_and_locks(Entry entry, int database, string prefix) =>
        PythonAsync("django_cache.py", $"{Clusters.Port(entry)}", $"{database}", prefix);

    /// <summary>Debian's packages belong to the system's Python.</summary>
    private static Task PythonAsync(string script, params string[] arguments) =>
        PassesAsync("/usr/bin/python3", [Path.Combine(AppContext.BaseDirectory, "Scripts", script), .. arguments]);

    private static async Task PassesAsync(string program, string[] arguments) =>
        Assert.Equal("ok\n", (await Tool.RunAsync(program, arguments)).Ok().Output);

    private async Task NodeAsync(Entry entry, string script, params string[] arguments) => await PassesAsync(
        "node",
        [
            Path.Combine(await Tool.NpmScripts.Value, script), .. arguments,
            entry == Entry.Sharded ? "cluster" : "plain", $"{Clusters.Port(entry)}",
        ]);
}
