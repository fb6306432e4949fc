using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.Security;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Http;

/// <summary>Checks all statements of a query before the first one runs.</summary>
internal static class StatementRights
{
    /// <summary>The refusal, if any. Audits it, or else the admin statements that change something.</summary>
    public static Refusal? Check(RequestIdentity identity, IReadOnlyList<Statement> statements, string database)
    {
        if (identity.IsForeign && !statements.All(RepeatedRequests.Reads))
        {
            identity.AuditRefusal("foreign origin");
            return new(StatusCodes.Status403Forbidden, Denial.ForeignOrigin.Detail);
        }

        var user = identity.User;
        foreach (var statement in user.IsAdmin ? [] : statements)
        {
            if (Lack(user, statement, database) is { } lack)
            {
                identity.AuditRefusal($"{NameOf(statement)} requires {lack}");
                return new(StatusCodes.Status403Forbidden, $"error authorizing query: {user.Name} not authorized to "
                    + $"execute statement '{NameOf(statement)}', requires {lack}");
            }
        }

        foreach (var statement in statements)
        {
            if (!RepeatedRequests.Reads(statement))
            {
                identity.AuditAdmin(NameOf(statement) + TargetOf(statement, database));
            }
        }

        return null;
    }

    /// <summary>Limits a statement about all databases to those that the user may read.</summary>
    public static Statement Limited(Statement statement, User user) =>
        statement is Statement.ShowSchema { Scope: { HasAllDatabases: true } scope } show
            ? show with { Scope = scope with { MayRead = database => user.MayOnDatabase(Rights.Read, database) } }
            : statement;

    /// <summary>The query text for SHOW QUERIES; only the statement names if it contains a password.</summary>
    public static string Shown(IReadOnlyList<Statement> statements, string text) =>
        statements.Any(statement => statement is Statement.Foreign { Command.Password: not null })
            ? string.Join("; ", statements.Select(NameOf))
            : text;

    /// <summary>Statements that are not listed need admin.</summary>
    private static string? Lack(User user, Statement statement, string database) => statement switch
    {
        Statement.ShowDatabases or Statement.ShowSchema { Scope.HasAllDatabases: true } => null,
        Statement.Select select => Lack(user, select.Sources, database)
            ?? (select.Target is { } into ? Lack(user, Rights.Write, into.Database, database) : null),
        Statement.Explain explain => Lack(user, explain.Query, database),
        Statement.ShowPolicies show => Lack(user, Rights.Read, show.Database, database),
        Statement.ShowSchema show => Lack(user, Rights.Read, show.Database, database)
            ?? Lack(user, show.Sources, show.Database.Length > 0 ? show.Database : database),
        Statement.ShowContinuous => null,
        Statement.CreateContinuous create => Lack(user, Rights.Read, create.Database, database)
            ?? Lack(user, create.Query, database.Length > 0 ? database : create.Database),
        Statement.DropContinuous drop => Lack(user, Rights.Write, drop.Database, database),
        Statement.Delete => Lack(user, Rights.Write, "", database),
        _ => "admin privilege",
    };

    private static string? Lack(User user, IReadOnlyList<Source> sources, string database) => sources
        .Select(source => source is Source.Measurement measurement
            ? Lack(user, Rights.Read, measurement.Database, database)
            : Lack(user, ((Source.Subquery)source).Select, database))
        .FirstOrDefault(lack => lack is not null);

    private static string? Lack(User user, Rights right, string named, string otherwise) =>
        (named.Length > 0 ? named : otherwise) is var database && user.MayOnDatabase(right, database)
            ? null
            : $"{right.ToString().ToUpperInvariant()} on {database}";

    /// <summary>What the audit log adds to the name of a statement that removes points.</summary>
    private static string TargetOf(Statement statement, string database) => statement switch
    {
        Statement.DropMeasurement => $" ON {database}",
        Statement.Delete delete =>
            $" ON {database} {SeriesSelector.TextOf(delete.Sources, delete.Condition)}".TrimEnd(),
        Statement.WritePolicy { IsNew: false, Policy.DurationNs: { } ns } =>
            $" DURATION {(ns == 0 ? "INF" : Durations.Text(ns))}",
        _ => "",
    };

    /// <summary>The first words of a statement and the name of what it changes, without data or passwords.</summary>
    public static string NameOf(Statement statement) => statement switch
    {
        Statement.Foreign { Command: { Rights: not Rights.None } command } foreign => $"{foreign.Name} {command.Name} "
            + $"({command.Rights}{(command.Database.Length > 0 ? " on " : "")}{command.Database})",
        Statement.Foreign foreign => $"{foreign.Name} {foreign.Command?.Name}".TrimEnd(),
        Statement.CreateDatabase create => $"CREATE DATABASE {create.Name}",
        Statement.DropDatabase drop => $"DROP DATABASE {drop.Name}",
        Statement.WritePolicy write =>
            $"{(write.IsNew ? "CREATE" : "ALTER")} RETENTION POLICY {write.Policy.Name} ON {write.Database}",
        Statement.DropPolicy drop => $"DROP RETENTION POLICY {drop.Name} ON {drop.Database}",
        Statement.DropMeasurement drop => $"DROP MEASUREMENT {drop.Name}",
        Statement.Delete delete => delete.WholeSeries ? "DROP SERIES" : "DELETE",
        Statement.KillQuery => "KILL QUERY",
        Statement.Explain => "EXPLAIN",
        Statement.ShowQueries => "SHOW QUERIES",
        Statement.CreateContinuous create => $"CREATE CONTINUOUS QUERY {create.Name} ON {create.Database}",
        Statement.DropContinuous drop => $"DROP CONTINUOUS QUERY {drop.Name} ON {drop.Database}",
        Statement.Select { Target: not null } => "SELECT INTO",
        Statement.Select => "SELECT",
        _ => "SHOW",
    };
}
