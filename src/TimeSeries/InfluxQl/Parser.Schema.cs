using Trefoil.Security;

namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>Everything but SELECT.</summary>
internal sealed partial class Parser
{
    private Statement Show() => Choose(
        ("CONTINUOUS", () => Choose(("QUERIES", ShowContinuous))),
        ("DATABASES", () => new Statement.ShowDatabases()),
        ("DIAGNOSTICS", () => Foreign("SHOW DIAGNOSTICS", "name")),
        ("FIELD", () => Choose(("KEY", () => ShowSchema(SchemaKind.FieldKeys, isCardinality: true)), ("KEYS", () => ShowSchema(SchemaKind.FieldKeys)))),
        ("GRANTS", ShowGrants),
        ("MEASUREMENT", ShowMeasurementCardinality),
        ("MEASUREMENTS", () => ShowSchema(SchemaKind.Measurements)),
        ("QUERIES", () => new Statement.ShowQueries()),
        ("RETENTION", () => Choose(("POLICIES", () => new Statement.ShowPolicies(Accept("ON") ? Name() : "")))),
        ("SERIES", () => ShowSchema(SchemaKind.Series)),
        ("SHARD", () => Choose(("GROUPS", () => Foreign("SHOW SHARD GROUPS", "id", "database", "retention_policy", "start_time", "end_time", "expiry_time")))),
        ("SHARDS", () => Foreign("SHOW SHARDS", "id", "database", "retention_policy", "shard_group", "start_time", "end_time", "expiry_time", "owners")),
        ("STATS", () => Foreign("SHOW STATS", "name")),
        ("SUBSCRIPTIONS", () => Foreign("SHOW SUBSCRIPTIONS", "retention_policy", "name", "mode", "destinations")),
        ("TAG", () => Choose(
            ("KEY", () => ShowSchema(SchemaKind.TagKeys, isCardinality: true)),
            ("KEYS", () => ShowSchema(SchemaKind.TagKeys)),
            ("VALUES", () => ShowSchema(SchemaKind.TagValues)))),
        ("USERS", () => OnUser("SHOW USERS", new(UserVerb.ShowUsers, ""), ["user", "admin"])));

    private Statement.ShowSchema ShowMeasurementCardinality()
    {
        var token = _lexer.Next();
        _lexer.Back(token);
        if (token.Kind != TokenKind.Keyword || token.Text is not ("EXACT" or "CARDINALITY"))
        {
            Expected(token, "EXACT", "CARDINALITY");
        }

        return ShowSchema(SchemaKind.Measurements, isCardinality: true);
    }

    private Statement.ShowSchema ShowSchema(SchemaKind kind, bool isCardinality = false)
    {
        var isExact = (isCardinality || kind is SchemaKind.Series or SchemaKind.TagValues) && Accept("EXACT");
        if (isCardinality || (isExact && kind != SchemaKind.Series))
        {
            var token = _lexer.Next();
            if (!token.Is(TokenKind.Keyword, "CARDINALITY"))
            {
                Expected(token, isExact ? ["CARDINALITY"] : ["EXACT", "CARDINALITY"]);
            }

            isCardinality = true;
        }
        else
        {
            isCardinality = kind is SchemaKind.Series or SchemaKind.TagValues && Accept("CARDINALITY");
        }

        var listsMeasurements = kind == SchemaKind.Measurements && !isCardinality;
        var (database, scope) = On(allowsPolicy: listsMeasurements);
        var sources = listsMeasurements ? WithMeasurement() : Accept("FROM") ? Sources(subqueries: false) : [];
        var filtersKeys = kind == SchemaKind.TagKeys && !isCardinality && IsNext(TokenKind.Keyword, "WITH");
        var hasKey = kind == SchemaKind.TagValues || filtersKeys ? WithKey() : null;
        var condition = kind == SchemaKind.FieldKeys && !isCardinality ? null : Condition();
        var dimensions = isCardinality ? Dimensions() : [];
        _ = !isCardinality && OrderBy() == true;
        return new Statement.ShowSchema(kind, database)
        {
            IsCardinality = isCardinality,
            IsExact = isExact,
            Scope = scope,
            Sources = sources,
            HasKey = hasKey,
            Condition = condition,
            Dimensions = dimensions,
            Paging = new Paging(Count("LIMIT"), Count("OFFSET"), kind == SchemaKind.TagKeys ? Count("SLIMIT") : 0, kind == SchemaKind.TagKeys ? Count("SOFFSET") : 0),
        };
    }

    private (string Database, PolicyScope? Scope) On(bool allowsPolicy)
    {
        if (!Accept("ON"))
        {
            return ("", null);
        }

        if (!allowsPolicy)
        {
            return (Name(), null);
        }

        var database = NameOrWildcard();
        var policy = AcceptSign(".") ? NameOrWildcard() : "";
        if (database is null && policy is not null)
        {
            Fail("all databases are listed only with all their policies: write ON *.*", _lexer.Position);
        }

        return (database ?? "", policy is "" ? null : new PolicyScope(HasAllDatabases: database is null, policy));
    }

    /// <summary>Null for *.</summary>
    private string? NameOrWildcard()
    {
        if (!IsNext(TokenKind.Operator, "*"))
        {
            return Name();
        }

        _lexer.Next();
        return null;
    }

    private List<Source> WithMeasurement()
    {
        if (!Accept("WITH"))
        {
            return [];
        }

        Require("MEASUREMENT");
        var token = _lexer.Next();
        if (token.Kind != TokenKind.Operator || token.Text is not ("=" or "=~"))
        {
            Expected(token, "=", "=~");
        }

        return [OneSource(subqueries: false)];
    }

    private Func<string, bool> WithKey()
    {
        Require("WITH");
        Require("KEY");
        var token = _lexer.Next();
        if (token.Is(TokenKind.Keyword, "IN"))
        {
            RequireSign("(");
            HashSet<string> keys = [Name()];
            while (AcceptSign(","))
            {
                keys.Add(Name());
            }

            RequireSign(")");
            return keys.Contains;
        }

        switch (token.Kind == TokenKind.Operator ? token.Text : "")
        {
            case "=":
                var equal = Name();
                return key => key == equal;
            case "!=":
                var different = Name();
                return key => key != different;
            case "=~" or "!~":
                var pattern = RequirePattern() as Expression.Pattern;
                return key => pattern?.IsMatch(key) == (token.Text == "=~");
            default:
                Expected(token, "IN", "=", "=~");
                return _ => false;
        }
    }

    private Statement Create() => Choose(
        ("CONTINUOUS", () => Choose(("QUERY", CreateContinuous))),
        ("DATABASE", CreateDatabase),
        ("USER", CreateUser),
        ("RETENTION", () => Choose(("POLICY", CreatePolicy))),
        ("SUBSCRIPTION", () => Foreign("CREATE SUBSCRIPTION")));

    private Statement Drop() => Choose(
        ("CONTINUOUS", () => Choose(("QUERY", DropContinuous))),
        ("DATABASE", () => new Statement.DropDatabase(Name())),
        ("MEASUREMENT", () => new Statement.DropMeasurement(Name())),
        ("RETENTION", () => Choose(("POLICY", DropPolicy))),
        ("SERIES", () => Delete(wholeSeries: true)),
        ("SHARD", () => Foreign("DROP SHARD")),
        ("SUBSCRIPTION", () => Foreign("DROP SUBSCRIPTION")),
        ("USER", () => OnUser("DROP USER", new(UserVerb.Drop, Name()))));

    private static Statement.Foreign OnUser(string name, UserCommand command, string[]? columns = null) =>
        new(name, columns) { Command = command };

    private Statement.Foreign ShowGrants()
    {
        Require("FOR");
        return OnUser("SHOW GRANTS", new(UserVerb.ShowGrants, Name()), ["database", "privilege"]);
    }

    private Statement.Foreign CreateUser()
    {
        _hasPassword = true;
        var name = Name();
        Require("WITH");
        Require("PASSWORD");
        var (password, rights) = (Word(TokenKind.Text, "string"), Rights.None);
        if (Accept("WITH"))
        {
            Require("ALL");
            Require("PRIVILEGES");
            rights = Rights.Admin;
        }

        return OnUser("CREATE USER", new(UserVerb.Create, name) { Password = password, Rights = rights });
    }

    private Statement.Foreign SetPassword()
    {
        _hasPassword = true;
        Require("FOR");
        var (name, sign) = (Name(), _lexer.Next());
        if (!sign.Is(TokenKind.Operator, "="))
        {
            Expected(sign, "=");
        }

        return OnUser("SET PASSWORD", new(UserVerb.SetPassword, name) { Password = Word(TokenKind.Text, "string") });
    }

    private Statement.Foreign Privilege(UserVerb verb, string name, string preposition)
    {
        var rights = Accept("READ") ? Rights.Read : Accept("WRITE") ? Rights.Write : Rights.Read | Rights.Write;
        var isAll = rights == (Rights.Read | Rights.Write);
        if (isAll && !Accept("ALL"))
        {
            Expected(_lexer.Next(), "READ", "WRITE", "ALL [PRIVILEGES]");
        }

        _ = isAll && Accept("PRIVILEGES");
        if (isAll && Accept(preposition))
        {
            return OnUser(name, new(verb, Name()) { Rights = Rights.Admin });
        }

        Require("ON");
        var database = Name();
        Require(preposition);
        return OnUser(name, new(verb, Name()) { Rights = rights, Database = database });
    }

    private Statement.CreateDatabase CreateDatabase()
    {
        var name = Name();
        if (!Accept("WITH"))
        {
            return new Statement.CreateDatabase(name, null);
        }

        var token = _lexer.Next();
        _lexer.Back(token);
        if (token.Kind != TokenKind.Keyword || token.Text is not ("DURATION" or "NAME" or "REPLICATION" or "SHARD"))
        {
            Expected(token, "DURATION", "NAME", "REPLICATION", "SHARD");
        }

        long? duration = Accept("DURATION") ? Duration() : null;
        int? replicas = Accept("REPLICATION") ? (int)Integer(1, int.MaxValue) : null;
        var shard = Accept("SHARD") ? ShardDuration(allowInfinite: true) : null;
        return new Statement.CreateDatabase(name, new PolicySettings(Accept("NAME") ? Name() : "", duration, replicas, shard));
    }

    private Statement.WritePolicy CreatePolicy()
    {
        var name = Name();
        Require("ON");
        var database = Name();
        Require("DURATION");
        var duration = Duration();
        Require("REPLICATION");
        var replicas = (int)Integer(1, int.MaxValue);
        var shard = Accept("SHARD") ? ShardDuration() : null;
        return new Statement.WritePolicy(database, new PolicySettings(name, duration, replicas, shard), IsNew: true, Accept("DEFAULT"));
    }

    private Statement.WritePolicy AlterPolicy()
    {
        var name = Accept("DEFAULT") ? "default" : Name();
        Require("ON");
        var database = Name();
        var settings = new PolicySettings(name, null, null, null);
        var found = new HashSet<string>();
        while (true)
        {
            var token = _lexer.Next();
            if (token.Kind != TokenKind.Keyword || token.Text is not ("DURATION" or "REPLICATION" or "SHARD" or "DEFAULT"))
            {
                _lexer.Back(token);
                if (found.Count == 0)
                {
                    Expected(token, "DURATION", "REPLICATION", "SHARD", "DEFAULT");
                }

                return new Statement.WritePolicy(database, settings, IsNew: false, found.Contains("DEFAULT"));
            }

            if (!found.Add(token.Text))
            {
                Fail($"found duplicate {token.Text} option", token.Place);
            }

            settings = token.Text switch
            {
                "DURATION" => settings with { DurationNs = Duration() },
                "REPLICATION" => settings with { Replicas = (int)Integer(1, int.MaxValue) },
                "SHARD" => settings with { ShardGroupDurationNs = ShardDuration() },
                _ => settings,
            };
        }
    }

    private long? ShardDuration(bool allowInfinite = false)
    {
        Require("DURATION");
        var token = _lexer.Next();
        _lexer.Back(token);
        if (!allowInfinite && token.Is(TokenKind.Keyword, "INF"))
        {
            Fail("invalid duration INF for shard duration", token.Place);
        }

        return Duration();
    }

    private Statement.ShowContinuous ShowContinuous()
    {
        // STATUS is no keyword, so that it stays usable as a name.
        var token = _lexer.Next();
        var isStatus = token.Kind == TokenKind.Identifier
            && token.Text.Equals("STATUS", StringComparison.OrdinalIgnoreCase);
        if (!isStatus)
        {
            _lexer.Back(token);
        }

        return new Statement.ShowContinuous(isStatus);
    }

    private Statement.CreateContinuous CreateContinuous()
    {
        var name = Name();
        Require("ON");
        var (database, isResampled) = (Name(), Accept("RESAMPLE"));
        var (every, reach) = isResampled ? (Resample("EVERY"), Resample("FOR")) : (0, 0);
        if (isResampled && every == 0 && reach == 0)
        {
            Expected(_lexer.Next(), "EVERY", "FOR");
        }

        Require("BEGIN");
        Require("SELECT");
        var select = Select(needsTarget: true);
        var interval = select.Dimensions
            .Select(each => each is Expression.Call { Name: "time", Arguments: [Expression.Duration length, ..] }
                ? length.Ns
                : 0)
            .FirstOrDefault(ns => ns > 0);
        if (interval == 0)
        {
            Expected(_lexer.Next(), "GROUP BY time(...)");
        }

        Require("END");
        if (reach != 0 && Math.Max(interval, every) is var least && reach < least)
        {
            Fail("FOR duration must be >= GROUP BY time duration: must be a minimum of "
                + $"{Durations.Text(least)}, got {Durations.Text(reach)}");
        }

        return new Statement.CreateContinuous(database, name, every, reach, select);
    }

    private long Resample(string keyword)
    {
        if (!Accept(keyword))
        {
            return 0;
        }

        var token = _lexer.Next();
        _lexer.Back(token);
        if (token.Kind != TokenKind.Duration)
        {
            Expected(token, "duration");
        }

        return Duration();
    }

    private Statement.DropContinuous DropContinuous()
    {
        var name = Name();
        Require("ON");
        return new Statement.DropContinuous(Name(), name);
    }

    private Statement.DropPolicy DropPolicy()
    {
        var name = Name();
        Require("ON");
        return new Statement.DropPolicy(Name(), name);
    }

    private Statement.Delete Delete(bool wholeSeries)
    {
        var token = _lexer.Next();
        _lexer.Back(token);
        var sources = Accept("FROM") ? Sources(subqueries: false) : [];
        foreach (var source in sources.OfType<Source.Measurement>())
        {
            if (wholeSeries && source.Policy.Length > 0)
            {
                Fail("retention policy not supported", 0);
            }
            else if (source.Database.Length > 0)
            {
                Fail("database not supported", 0);
            }
        }

        var condition = Condition();
        if (sources.Count == 0 && condition is null)
        {
            Expected(token, "FROM", "WHERE");
        }

        return new Statement.Delete(wholeSeries, sources, condition);
    }
}
