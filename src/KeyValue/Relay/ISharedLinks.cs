namespace Trefoil.KeyValue.Relay;

/// <summary>A transport that can let a connection carry the clients of a relay.</summary>
internal interface ISharedLinks
{
    /// <summary>Whether it can take one more such connection.</summary>
    bool HasRoom { get; }
}
