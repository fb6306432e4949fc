namespace Trefoil.Security;

/// <summary>Users that come from the settings or a file, and that no command can change.</summary>
/// <param name="refusal">The answer to every change.</param>
internal sealed class FixedUsers(string refusal) : IUserStore
{
    public bool IsShared => false;

    public bool HasUsers => true;

    public Task<string?> WriteAsync(string name, UserEdit edit, CancellationToken cancellation) =>
        Task.FromResult<string?>(refusal);
}
