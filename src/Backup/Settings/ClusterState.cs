using System.Text;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Settings;

/// <inheritdoc cref="IClusterState"/>
internal sealed class ClusterState(IClusterLink link) : IClusterState
{
    private static readonly TimeSpan ReportPatience = TimeSpan.FromSeconds(2);

    public async Task<string?> ReadRestoreMarkAsync(CancellationToken cancellation) =>
        await CallAnyAsync("/v1/backup/cluster/mark", default, cancellation) is [_, ..] mark
            ? Encoding.UTF8.GetString(mark)
            : null;

    public Task WriteRestoreMarkAsync(string? mark, CancellationToken cancellation) =>
        WriteAsync([new(PortableSettings.RestoreKey, mark ?? "")], cancellation);

    public Task WriteAsync(IReadOnlyList<Setting> settings, CancellationToken cancellation) =>
        CallAnyAsync("/v1/restore/cluster/settings", PortableSettings.Encode(settings), cancellation);

    public async Task ReportAsync(BackupReport report, CancellationToken cancellation)
    {
        var writer = new ByteWriter();
        writer.Byte(1);
        Array.ForEach([report.BackupMs, report.ArchivedMs, report.GapMs], ms => writer.UInt64((ulong)ms));
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(ReportPatience);
        try
        {
            var nodes = (await link.TopologyAsync(patience.Token)).Machines;
            await Task.WhenAll(nodes.Select(node =>
                link.CallAsync(node, "/v1/backup/cluster/report", writer.WrittenMemory, patience.Token)));
        }
        catch (Exception error) when (error is BackupFailure or OperationCanceledException)
        {
            // A node that was not told shows a growing lag, which is the safe side.
        }
    }

    /// <summary>Always in the same order, since a static cluster keeps the mark on one node.</summary>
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
