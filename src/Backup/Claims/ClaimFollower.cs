using Trefoil.Assertions.Rpc;
using Trefoil.Backup.Models;

namespace Trefoil.Backup.Claims;

/// <summary>Follows assertions. Their records merge in any order and keep their times, just as in a restore.</summary>
internal sealed class ClaimFollower(IClusterLink link, TimeProvider time) : IModelFollower
{
    private readonly ClaimBackup _backup = new(link, time);

    public string Name => _backup.Name;

    public long ClockMs { get; private set; }

    /// <summary>A restore waits until the nodes' clocks have passed its records.</summary>
    public Task<ModelDigest> CopyAsync(IRestoreSource source, CancellationToken cancellation) =>
        _backup.RestoreAsync(source, cancellation);

    public async Task ApplyAsync(IReadOnlyList<ReadOnlyMemory<byte>> changes, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var loader = new ClaimLoader(link, static _ => { }, ended.Token);
        try
        {
            foreach (var entry in changes.Select(ClaimBackup.Decode))
            {
                ClockMs = Math.Max(ClockMs, TimeRules.TimeOf(entry.Record)?.PhysicalMs ?? 0);
                await loader.AddAsync(entry);
            }

            await loader.FlushAsync();
        }
        finally
        {
            await ended.CancelAsync();
        }
    }
}
