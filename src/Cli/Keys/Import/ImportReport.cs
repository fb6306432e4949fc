using System.Globalization;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;
using Trefoil.KeyValue.Engine.Persistence;

namespace Trefoil.Cli.Keys.Import;

/// <summary>What an import counts. The names, in lower case, are fields of its JSON.</summary>
internal enum Tally
{
    Stored,
    Expired,
    Refused,
    Existing,
    Libraries,

    /// <summary>Source writes applied while following.</summary>
    Commands,

    /// <summary>Times a key was re-read from the source instead of applying a command.</summary>
    Recopied,

    /// <summary>Keys that the target evicted meanwhile.</summary>
    Evicted,
}

/// <summary>The counters and messages of an import. Thread-safe.</summary>
internal sealed class ImportReport(TextWriter error, TimeProvider time)
{
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly long[] _counts = new long[Enum.GetValues<Tally>().Length];
    private readonly SortedDictionary<(ulong Database, string Type), long> _found = [];
    private readonly HashSet<string> _said = [];
    private long _shownAt = time.GetTimestamp();

    /// <summary>The source was read, so there is a summary.</summary>
    public bool HasCounts { get; set; }

    public long this[Tally tally] => Volatile.Read(ref _counts[(int)tally]);

    public void Add(Tally tally, long count = 1) => Interlocked.Add(ref _counts[(int)tally], count);

    public void Found(ulong database, string type, long keys)
    {
        lock (_gate)
        {
            _found[(database, type)] = _found.GetValueOrDefault((database, type)) + keys;
        }
    }

    public void Refuse(ulong database, ReadOnlySpan<byte> key, string why)
    {
        Add(Tally.Refused);
        Tell($"refused {RefusedKeys.Quote(key)} in database {database}: {why}");
    }

    public void Tell(string message)
    {
        lock (_gate)
        {
            error.WriteLine(Screen.Safe(message));
            _shownAt = time.GetTimestamp();
        }
    }

    public void TellOnce(string message)
    {
        lock (_gate)
        {
            if (_said.Add(message))
            {
                Tell(message);
            }
        }
    }

    /// <summary>Prints a progress line, unless something was printed recently.</summary>
    public void Progress(string state)
    {
        if (time.GetElapsedTime(Volatile.Read(ref _shownAt)) >= Quiet)
        {
            Tell(state);
        }
    }

    public string Text(ImportPlan plan)
    {
        var table = plan.IsDryRun && _found.Count > 0
            ? TextTable.Format(
                ["database", "type", "keys"],
                [.. _found.Select(row => new[] { $"{row.Key.Database}", row.Key.Type, Say.Number(row.Value) })])
                .TrimEnd() + "\n"
            : "";
        var followed = plan is { Follows: true, IsDryRun: false }
            ? $"\nfollowed: {this[Tally.Commands]} commands, {this[Tally.Recopied]} keys copied again"
            : "";
        return $"{table}keys: {this[Tally.Stored]} {(plan.IsDryRun ? "to store" : "stored")}, {this[Tally.Expired]} "
            + $"expired, {this[Tally.Refused]} refused, {this[Tally.Existing]} existing; "
            + $"libraries of functions: {this[Tally.Libraries]}{followed}";
    }

    public string Json(ImportPlan plan, bool isOk) => JsonText.Object(json =>
    {
        json.WriteBoolean("ok", isOk);
        json.WriteBoolean("dry_run", plan.IsDryRun);
        foreach (var tally in Enum.GetValues<Tally>())
        {
            json.WriteNumber(tally.ToString().ToLower(CultureInfo.InvariantCulture), this[tally]);
        }

        json.Objects("found", _found, row =>
        {
            json.WriteNumber("database", row.Key.Database);
            json.WriteString("type", row.Key.Type);
            json.WriteNumber("keys", row.Value);
        });
    });
}
