namespace Trefoil.Backup.Stores;

/// <summary>A directory or an S3 prefix that holds whole objects under names such as <c>a/b</c>. Thread-safe.</summary>
/// <remarks>Every failure is a <see cref="BackupFailure"/> that names the object, and is transient for an outage.</remarks>
internal interface IObjectStore : IDisposable
{
    /// <summary>The path or URL, for messages.</summary>
    string Location { get; }

    /// <summary>Whether a delete has left the object's content as an earlier version.</summary>
    bool HasKeptDeleted { get; }

    /// <summary>The time that an object would get now, to compare with <see cref="StoredObject.Modified"/>.</summary>
    Task<DateTimeOffset> NowAsync(CancellationToken cancellation);

    /// <summary>Stores an object durably, whole or not at all. False if the name exists, which is left as it is.</summary>
    /// <remarks>After a transient failure the object may exist all the same, so that the next call returns false.</remarks>
    Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <summary>Puts an object in the place of one that is unusable, in one step.</summary>
    Task ReplaceAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <summary>Also answers for an object that cannot be read.</summary>
    Task<bool> ExistsAsync(string name, CancellationToken cancellation);

    /// <summary>Null if there is no such object.</summary>
    Task<byte[]?> ReadAsync(string name, CancellationToken cancellation);

    /// <summary>All objects below a folder such as <c>a/</c>, in any order.</summary>
    IAsyncEnumerable<StoredObject> ListAsync(string folder, CancellationToken cancellation);

    /// <summary>Succeeds also if there is no such object.</summary>
    Task DeleteAsync(string name, CancellationToken cancellation);
}

internal readonly record struct StoredObject(string Name, long Bytes, DateTimeOffset Modified)
{
    /// <summary>It is in a storage class from which it cannot be read at once.</summary>
    public bool IsCold { get; init; }
}
