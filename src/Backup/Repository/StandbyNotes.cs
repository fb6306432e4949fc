using System.Globalization;
using System.Text;
using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>What standbys leave in their source's repository: how far they are, and that one was promoted.</summary>
/// <remarks>Each note has the Unix time of its writing as its content, so an encrypted repository authenticates
/// it.</remarks>
internal sealed class StandbyNotes(BackupRepository repository, string source)
{
    /// <summary>A prune keeps the segments that a standby needs for so long after its last note.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromDays(7);

    private string Positions => $"standbys/{source}/";

    private string Promotions => $"promotions/{source}/";

    private byte[] Now => Encoding.ASCII.GetBytes(repository.NowMs.ToString(CultureInfo.InvariantCulture));

    /// <summary>Says that a standby needs the archive from this segment on, and removes its earlier notes.</summary>
    public async Task KeepFromAsync(string standby, long segment, CancellationToken cancellation)
    {
        var prefix = $"{Positions}{standby}-";
        var name = string.Create(CultureInfo.InvariantCulture, $"{prefix}{repository.NowMs}-{segment}");
        await repository.CreateAsync(name, Now, cancellation);
        var own = (await repository.ListAsync(Positions, cancellation)).Select(stored => stored.Name)
            .Where(other => other != name && other.StartsWith(prefix, StringComparison.Ordinal));
        await Task.WhenAll(own.Select(other => repository.DeleteAsync(other, cancellation)));
    }

    /// <summary>The first segment that a standby may still need; null if none does.</summary>
    public async Task<long?> FirstNeededAsync(CancellationToken cancellation) =>
        (await repository.ListAsync(Positions, cancellation)).Where(IsCurrent)
            .Min(stored => Layout.Number(stored.Name.Split('-')[^1]));

    public Task NotePromotionAsync(string standby, CancellationToken cancellation) =>
        repository.CreateAsync(Promotions + standby, Now, cancellation);

    /// <summary>The id of a standby that was promoted in place of the source; null if there is none.</summary>
    public async Task<string?> PromotedAsync(CancellationToken cancellation)
    {
        foreach (var (name, _, _) in await repository.ListAsync(Promotions, cancellation))
        {
            if (name[Promotions.Length..] is var standby && Layout.IsClusterId(standby))
            {
                await repository.ReadAsync(name, cancellation);
                return standby;
            }
        }

        return null;
    }

    /// <summary>Call it before the source becomes active again, or its archiver would seal it.</summary>
    public async Task ForgetPromotionsAsync(CancellationToken cancellation) => await Task.WhenAll(
        (await repository.ListAsync(Promotions, cancellation)).Select(note => repository.DeleteAsync(note.Name, cancellation)));

    private bool IsCurrent(StoredObject note) => repository.Time.GetUtcNow() - note.Modified < KeptFor;
}
