using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Trefoil.Backup.Repository;

/// <summary>What standbys leave in their source's repository: how far they are, and that one was promoted.</summary>
/// <remarks>A note has a number as its content, so an encrypted repository authenticates it.</remarks>
internal sealed class StandbyNotes(BackupRepository repository, string source)
{
    /// <summary>A prune keeps the segments that a standby needs for so long after its last note.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromDays(7);

    private string Positions => $"standbys/{source}/";

    private string Promotions => $"promotions/{source}/";

    /// <summary>Says that a standby needs the archive from this segment on, and removes its earlier notes.</summary>
    public async Task KeepFromAsync(string standby, long segment, CancellationToken cancellation)
    {
        var prefix = $"{Positions}{standby}-";
        var name = $"{prefix}{RandomNumberGenerator.GetHexString(16, lowercase: true)}-{segment}";
        await repository.CreateAsync(name, Text(segment), cancellation);
        var own = (await repository.ListAsync(Positions, cancellation)).Select(stored => stored.Name)
            .Where(other => other != name && other.StartsWith(prefix, StringComparison.Ordinal));
        await Task.WhenAll(own.Select(other => repository.DeleteAsync(other, cancellation)));
    }

    /// <summary>The first segment that a standby may still need; null if none does.</summary>
    public async Task<long?> FirstNeededAsync(DateTimeOffset storeTime, CancellationToken cancellation) =>
        (await repository.ListAsync(Positions, cancellation)).Where(note => storeTime - note.Modified < KeptFor)
            .Min(note => Layout.Number(note.Name.Split('-')[^1]));

    public Task NotePromotionAsync(string standby, long nowMs, CancellationToken cancellation) =>
        repository.CreateAsync(Promotions + standby, Text(nowMs), cancellation);

    /// <summary>The standby that was promoted in place of the source; null if there is none.</summary>
    public async Task<Promotion?> PromotedAsync(CancellationToken cancellation)
    {
        foreach (var (name, _, _) in await repository.ListAsync(Promotions, cancellation))
        {
            if (name[Promotions.Length..] is var standby && Layout.IsClusterId(standby))
            {
                var text = Encoding.ASCII.GetString(await repository.ReadAsync(name, cancellation));
                return new(standby, Layout.Number(text) ?? 0);
            }
        }

        return null;
    }

    /// <summary>Call it before the source becomes active again, or its archiver would seal it.</summary>
    public async Task ForgetPromotionsAsync(CancellationToken cancellation) => await Task.WhenAll(
        (await repository.ListAsync(Promotions, cancellation)).Select(note => repository.DeleteAsync(note.Name, cancellation)));

    private static byte[] Text(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));
}

/// <summary>A standby that took over at this Unix time, without asking its source.</summary>
internal sealed record Promotion(string Standby, long AtMs);
