using System.Text;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Settings;

/// <inheritdoc cref="IClusterState"/>
internal sealed class ClusterState(IClusterLink link) : IClusterState
{
    private const string SettingsPath = "/v1/restore/cluster/settings";

    private static readonly TimeSpan ReportPatience = TimeSpan.FromSeconds(2);

    public async Task<string?> ReadRestoreMarkAsync(CancellationToken cancellation) =>
        await CallAnyAsync("/v1/backup/cluster/mark", default, cancellation) is [_, ..] mark
            ? Encoding.UTF8.GetString(mark)
            : null;

    public Task WriteRestoreMarkAsync(string? mark, CancellationToken cancellation) =>
        WriteAsync([new(PortableSettings.RestoreKey, mark ?? "")], cancellation);

    public async Task WriteOriginAsync(Lineage origin, CancellationToken cancellation)
    {
        if (FeatureLevel.Of(await link.RetryAsync(Task.FromResult, cancellation)) >= PortableSettings.Level)
        {
            await WriteAsync([new(PortableSettings.OriginKey, origin.Encode())], cancellation);
        }
    }

    /// <summary>A change of the restore mark is in force on all nodes when this returns.</summary>
    /// <remarks>Each node of a static cluster keeps its own mark. The first node's is the one that is read, so it is
    /// set first and cleared last.</remarks>
    public async Task WriteAsync(IReadOnlyList<Setting> settings, CancellationToken cancellation)
    {
        List<Setting> mark = [.. settings.Where(setting => setting.Key == PortableSettings.RestoreKey)];
        var topology = await link.RetryAsync(Task.FromResult, cancellation);
        if (mark.Count == 0 || !HasSeveralStaticNodes(topology))
        {
            await CallAnyAsync(SettingsPath, PortableSettings.Encode(settings), cancellation);
            return;
        }

        var nodes = topology.Machines;
        foreach (var node in mark[0].Value.Length > 0 ? nodes : nodes.Reverse())
        {
            var body = PortableSettings.Encode(node == nodes[0] ? settings : mark);
            await link.RetryAsync(_ => link.CallAsync(node, SettingsPath, body, cancellation), cancellation);
        }
    }

    public async Task<long> NoteBackupAsync(ulong repository, long beginMs, CancellationToken cancellation)
    {
        var writer = new ByteWriter();
        writer.UInt64(repository);
        writer.UInt64((ulong)beginMs);
        var answers = await TellAllAsync("/v1/backup/cluster/last-backup", writer.WrittenMemory, cancellation);
        return answers.Select(answer => (long)new ByteReader(answer).UInt64()).DefaultIfEmpty().Max();
    }

    /// <summary>A node that was not told shows a growing lag, which is the safe side.</summary>
    public Task ReportAsync(BackupReport report, CancellationToken cancellation)
    {
        var writer = new ByteWriter();
        writer.Byte(1);
        Array.ForEach([report.BackupMs, report.ArchivedMs, report.GapMs], ms => writer.UInt64((ulong)ms));
        return TellAllAsync("/v1/backup/cluster/report", writer.WrittenMemory, cancellation);
    }

    /// <summary>A static topology stays at its first version, and in any other each node that joins raises it.</summary>
    private static bool HasSeveralStaticNodes(Topology topology) => topology is { Version: <= 1, Machines.Count: > 1 };

    /// <summary>Returns the answers that came in time.</summary>
    private async Task<IEnumerable<byte[]>> TellAllAsync(
        string path, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(ReportPatience);
        Task<byte[]>[] calls = [];
        try
        {
            var nodes = (await link.TopologyAsync(patience.Token)).Machines;
            calls = [.. nodes.Select(node => link.CallAsync(node, path, body, patience.Token))];
            await Task.WhenAll(calls);
        }
        catch (Exception error) when (error is BackupFailure or OperationCanceledException)
        {
            // The others have answered.
        }

        return calls.Where(call => call.IsCompletedSuccessfully).Select(call => call.Result);
    }

    /// <summary>Always in the same order, since the first node's mark counts in a static cluster.</summary>
    private Task<byte[]> CallAnyAsync(string path, ReadOnlyMemory<byte> body, CancellationToken cancellation) => link.RetryAsync(
        async topology =>
        {
            foreach (var node in topology.Machines.SkipLast(1))
            {
                try
                {
                    return await link.CallAsync(node, path, body, cancellation);
                }
                catch (BackupFailure failure) when (failure.IsTransient)
                {
                    // The next node may answer.
                }
            }

            return await link.CallAsync(topology.Machines[^1], path, body, cancellation);
        },
        cancellation);
}
