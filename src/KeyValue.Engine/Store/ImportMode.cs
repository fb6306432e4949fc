namespace Trefoil.KeyValue.Engine.Store;

/// <summary>How a command treats an expired key that the store keeps.</summary>
internal enum ExpiredKeys
{
    /// <summary>A write removes it first, so that its effect replays on an absent key.</summary>
    Removed,

    /// <summary>An ordinary read finds nothing, and leaves the key.</summary>
    Hidden,

    /// <summary>The source (CLIENT IMPORT-SOURCE) sees it as any other key.</summary>
    Visible,
}

/// <summary>The running command's view of expired keys. Used only while
/// <see cref="Keyspace.KeepsExpired"/>.</summary>
internal static class ImportMode
{
    [ThreadStatic]
    private static ExpiredKeys _expired;

    public static ExpiredKeys Expired { get => _expired; set => _expired = value; }
}
