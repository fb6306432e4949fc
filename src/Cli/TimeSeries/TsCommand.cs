using System.CommandLine;
using Trefoil.Cli.Cluster;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries.Export;
using Trefoil.Cli.TimeSeries.Import;

namespace Trefoil.Cli.TimeSeries;

/// <summary>Defines <c>trefoil ts</c>, its subcommands and their options.</summary>
internal static class TsCommand
{
    private delegate Task<CliFailure?> Work(ParseResult parsed, TsClient client, CancellationToken cancellation);

    public static Command Build(TimeProvider time, Terminal terminal) =>
        new("ts", "Write and query time series. InfluxDB 1.x clients work too.")
        {
            Write(time, terminal),
            Import(time, terminal),
            Export(time, terminal),
            Query(time),
            Databases(time),
            new ClusterOptions(time, terminal).Looking("shards", "Show the owners and the state of each shard.", ShardsVerb.RunAsync),
            SetShardsVerb.Build(new ClusterOptions(time, terminal)),
            new Command("config", "Inspect static cluster files.") { CheckConfig() },
        };

    private static Command Write(TimeProvider time, Terminal terminal)
    {
        var verb = new WriteVerb(Database(), terminal);
        return Make(time, "write", "Write points from a file. Rejected lines go to stderr and cause exit code 1; the rest are stored.", verb.Symbols, verb.RunAsync);
    }

    private static Command Import(TimeProvider time, Terminal terminal)
    {
        const string Description = "Copy databases, policies, continuous queries and points from a running InfluxDB "
            + "1.x or Trefoil. Run it again to resume, or to fetch newer points.";
        var verb = new CopyVerb(terminal);
        return Make(time, "import", Description, verb.Symbols, verb.RunAsync);
    }

    private static Command Export(TimeProvider time, Terminal terminal)
    {
        const string Description = "Write a database's points as line protocol, for `ts write` or `influx -import`.";
        var verb = new ExportVerb(terminal);
        return MakeRead(time, "export", Description, verb.Symbols, verb.RunAsync);
    }

    private static Command Query(TimeProvider time)
    {
        var query = new Argument<string>("query") { Description = "InfluxQL: \"SELECT mean(v) FROM m GROUP BY time(1m)\"." };
        var database = Database();
        var json = new Option<bool>("--json") { Description = "Print the raw JSON response." };
        return MakeRead(time, "query", "Run an InfluxQL query. Prints a table and sparklines for each series.", [query, database, json], (parsed, client, cancellation) =>
        {
            var (text, streams) = (parsed.GetRequiredValue(query), parsed.InvocationConfiguration);
            return QueryVerb.RunAsync(
                client, text, parsed.GetRequiredValue(database), parsed.GetValue(json) || parsed.WantsJson(), streams.Output,
                MarkedAnswers.WarnOnce(streams.Error), cancellation);
        });
    }

    private static Command Databases(TimeProvider time) => MakeRead(time, "databases", "List the databases.", [], async (parsed, client, cancellation) =>
    {
        var (answer, failure) = await client.QueryAsync("SHOW DATABASES", "", cancellation);
        QueryVerb.WarningsOf(answer).ForEach(MarkedAnswers.WarnOnce(parsed.InvocationConfiguration.Error));
        if (failure is null && parsed.WantsJson())
        {
            var names = QueryVerb.SeriesOf(answer).SelectMany(series => series.Each("values")).Select(row => $"{row[0]}");
            parsed.InvocationConfiguration.Output.WriteLine(JsonText.Object(json => json.Strings("databases", names)));
        }
        else if (failure is null)
        {
            foreach (var row in QueryVerb.SeriesOf(answer).SelectMany(QueryVerb.RowsOf))
            {
                parsed.InvocationConfiguration.Output.WriteLine(row[0]);
            }
        }

        return failure;
    });

    private static Command CheckConfig()
    {
        var file = new Argument<string>("file") { Description = "A file for serve --cluster-file." };
        var command = new Command("check", "Validate a cluster file and print the owners of each shard. Lists all errors and exits 2 if it is invalid.") { file };
        command.Does((parsed, cancellation) => ConfigVerb.CheckAsync(parsed.GetRequiredValue(file), parsed.InvocationConfiguration.Output, cancellation));
        return command;
    }

    private static Option<string> Database() => new("--db") { Description = "Database name. A write creates it if needed.", HelpName = "NAME", DefaultValueFactory = _ => "trefoil" };

    private static Command MakeRead(
        TimeProvider time, string name, string description, IReadOnlyList<Symbol> own, Work work)
    {
        var marks = new MarkedAnswers();
        return Make(time, name, description, [.. own, .. marks.Symbols], (parsed, client, cancellation) =>
        {
            client.Rule = marks.RuleOf(parsed);
            return work(parsed, client, cancellation);
        });
    }

    private static Command Make(TimeProvider time, string name, string description, IReadOnlyList<Symbol> own, Work work)
    {
        var command = new Command(name, description).With(own);
        HttpPort.LineProtocol.Does(command, time, async (parsed, access, url, cancellation) =>
        {
            using var client = new TsClient(url, time, access);
            return await work(parsed, client, cancellation);
        });
        return command;
    }
}
