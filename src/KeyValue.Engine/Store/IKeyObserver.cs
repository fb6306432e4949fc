namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Receives every change of a key, for client-side caching.</summary>
internal interface IKeyObserver
{
    /// <summary>Called under the lock of the key's slot.</summary>
    void Changed(ReadOnlySpan<byte> key, int database, bool isExpiry = false);

    /// <summary>Any key may have changed.</summary>
    void Flush();
}
