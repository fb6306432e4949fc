namespace Trefoil.Backup.Repository;

/// <summary>Says that a backup was completed, so that the loss of its manifest is noticed. It is only a name.</summary>
/// <param name="Order">See <see cref="Manifest.Order"/>.</param>
/// <param name="ClusterId">Whose backup it is.</param>
/// <param name="BackupId">The backup.</param>
internal sealed record Receipt(long Order, string ClusterId, string BackupId)
{
    public string Name => $"{Layout.Receipts}{Order:D9}-{ClusterId}-{BackupId}";

    /// <summary>Oldest first.</summary>
    public static async Task<List<Receipt>> ListAsync(BackupRepository repository, CancellationToken cancellation) =>
    [
        .. (await repository.ListAsync(Layout.Receipts, cancellation))
            .Select(stored => stored.Name).Order(StringComparer.Ordinal).Select(Parse).OfType<Receipt>(),
    ];

    private static Receipt? Parse(string name) =>
        name[Layout.Receipts.Length..].Split('-', 3) is [var number, var cluster, var id]
        && Layout.Number(number) is { } order && Layout.IsClusterId(cluster) && Layout.IdOf(Layout.Manifest(id)) == id
            ? new(order, cluster, id)
            : null;
}
