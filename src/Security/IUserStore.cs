namespace Trefoil.Security;

/// <summary>Gets the stored user, if any, and gives its replacement or a problem. Neither deletes the user.</summary>
/// <remarks>It may be called again after a concurrent change.</remarks>
internal delegate (User? User, string? Problem) UserEdit(User? stored);

/// <summary>Where the users of an <see cref="AccessControl"/> are kept. Any thread.</summary>
internal interface IUserStore
{
    /// <summary>Whether a change reaches all nodes, which it cannot in a static cluster.</summary>
    bool IsShared { get; }

    /// <summary>False until the node has joined the cluster that stores its users.</summary>
    bool HasUsers { get; }

    /// <summary>Stores or deletes one user. Returns the problem, if any.</summary>
    Task<string?> WriteAsync(string name, UserEdit edit, CancellationToken cancellation);
}
