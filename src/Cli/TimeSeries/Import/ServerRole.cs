using Trefoil.Cli.Connections;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>What messages call a server, and their advice if it cannot be reached or refuses the login.</summary>
internal sealed record ServerRole(string Name, string AddressAdvice, string LoginAdvice)
{
    public static ServerRole Source { get; } = new(
        "the source", "Check --from, and for TLS --source-cacert.",
        "Name an admin in --from, as in http://NAME@host:8086, and pass --source-password-file or set "
        + $"{SourceLogin.Variable}.");

    public static ServerRole Node { get; } = new(
        "the node", "Check --url or --node.", "Log in as a user who may read the database.");

    public static ServerRole Target { get; } = Node with { Name = "the target" };
}
