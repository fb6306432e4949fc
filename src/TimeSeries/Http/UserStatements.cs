using System.Security.Cryptography;
using System.Text;
using Trefoil.Security;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Http;

/// <summary>Runs InfluxQL's statements about users on the cluster's users.</summary>
internal sealed class UserStatements(AccessControl access, TimeSeriesStore store)
{
    private const string NotFound = "user not found";

    public async Task<QueryResult> RunAsync(UserCommand command, CancellationToken cancellation) => command.Verb switch
    {
        UserVerb.ShowUsers => new(0, [Users()]),
        UserVerb.ShowGrants => access.Users.Find(command.Name) is { } user ? new(0, [Grants(user)]) : new(0, [], NotFound),
        UserVerb.Drop => new(0, [], await access.DeleteAsync(command.Name, cancellation)),
        _ => new(0, [], Problem(command)
            ?? await access.EditAsync(command.Name, stored => Start(command, stored), Rules(command), cancellation)),
    };

    /// <summary>The user to change. Creating the same user again succeeds, as in InfluxDB.</summary>
    private static User? Start(UserCommand command, User? stored) =>
        command.Verb != UserVerb.Create ? stored ?? (command.Name == User.DefaultName ? User.Default : null)
        : stored is null ? new(command.Name)
        : stored.IsEnabled && stored.IsAdmin == (command.Rights == Rights.Admin) && stored.Passwords.Any(hash =>
            PasswordHash.Matches(hash, SHA256.HashData(Encoding.UTF8.GetBytes(command.Password!)))) ? stored
        : null;

    /// <summary>A grant replaces the earlier one on its database, as in InfluxDB.</summary>
    private static string[] Rules(UserCommand command) => (command.Verb, command.Rights) switch
    {
        (UserVerb.Create, var rights) =>
            ["on", UserRules.PasswordRule(command.Password!), rights == Rights.Admin ? "admin" : "-admin"],
        (UserVerb.SetPassword, _) => ["resetpass", UserRules.PasswordRule(command.Password!)],
        (var verb, Rights.Admin) => [verb == UserVerb.Grant ? "admin" : "-admin"],
        (UserVerb.Grant, var rights) => ["-" + Rule(command, Rights.Read | Rights.Write), Rule(command, rights)],
        (_, var rights) => ["-" + Rule(command, rights)],
    };

    private static string Rule(UserCommand command, Rights rights) => UserRules.Write("db", new(command.Database, rights));

    private static ResultSeries Grants(User user)
    {
        var series = new ResultSeries("", ["database", "privilege"]);
        foreach (var (scope, rights) in user.Databases.OrderBy(grant => grant.Scope, StringComparer.Ordinal))
        {
            series.Add(
                Cell.Of(scope.Length == 0 ? "*" : scope),
                Cell.Of(rights switch { Rights.Read => "READ", Rights.Write => "WRITE", _ => "ALL PRIVILEGES" }));
        }

        return series;
    }

    /// <summary>The default user is listed once it has been changed or has a password.</summary>
    private ResultSeries Users()
    {
        var series = new ResultSeries("", ["user", "admin"]);
        foreach (var user in access.Users.All.Where(user => !ReferenceEquals(user, User.Default)))
        {
            series.Add(Cell.Of(user.Name), Cell.Of(user.IsAdmin));
        }

        return series;
    }

    private string? Problem(UserCommand command)
    {
        using var reader = store.Read();
        return command switch
        {
            { Verb: UserVerb.Create, Name: User.DefaultName } => "user already exists",
            { Password: "" } => "the password must not be empty",
            { Password: not null } or { Rights: Rights.Admin } => null,
            { Database: "" } => "database name required", // in a rule, it would mean all databases
            { Verb: UserVerb.Grant } when reader.Find(command.Database) is null => $"database not found: {command.Database}",
            _ => null,
        };
    }
}
