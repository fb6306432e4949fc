using Trefoil.Security;

namespace Trefoil.TimeSeries.InfluxQl;

internal enum UserVerb
{
    Create,
    Drop,
    SetPassword,
    Grant,
    Revoke,
    ShowUsers,
    ShowGrants,
}

/// <summary>A statement about users. Not a record, whose text would show the password.</summary>
internal sealed class UserCommand(UserVerb verb, string name)
{
    public UserVerb Verb => verb;

    public string Name => name;

    public string? Password { get; init; }

    /// <summary>What is granted or revoked; <see cref="Rights.Admin"/> for all privileges on the server.</summary>
    public Rights Rights { get; init; }

    public string Database { get; init; } = "";
}
