namespace Trefoil.Rpc;

/// <summary>Who may call a method. Other nodes may call all of them.</summary>
internal enum RpcRight
{
    /// <summary>Only other nodes.</summary>
    Peer,

    /// <summary>Users with every right. It is what a method gets that an embedding program declares.</summary>
    Admin,

    /// <summary>Users who may read all claims.</summary>
    ReadClaims,

    /// <summary>Users who may write all claims.</summary>
    WriteClaims,

    /// <summary>Anyone.</summary>
    Open,
}
