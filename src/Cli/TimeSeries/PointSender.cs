using System.Globalization;
using System.Text.RegularExpressions;
using Trefoil.Cli.Input;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.TimeSeries;

/// <summary>Sends the steps of a file to a node, creates their databases and policies, and counts the points.
/// Rejections go to <paramref name="report"/>. A non-null <paramref name="dryRun"/> gets the steps instead of the
/// node.</summary>
internal sealed partial class PointSender(
    TsClient client, ExportSchema schema, ExportTypes types, InputReport report, TextWriter? dryRun)
{
    private (string Database, string Policy)? _target;

    public long Stored { get; private set; }

    /// <summary>Bytes of line protocol sent.</summary>
    public long Bytes { get; private set; }

    /// <summary>The databases that points were sent to.</summary>
    public SortedSet<string> Databases { get; } = new(StringComparer.Ordinal);

    /// <summary>The reasons in a node's refusal of points, without their lines.</summary>
    public static IEnumerable<string> ReasonsOf(string refused) =>
        Partial().Replace(refused, "$1").Split('\n')
            .Where(line => Place().IsMatch(line))
            .Select(line => Place().Replace(line, "", 1));

    public async Task<CliFailure?> SendAsync(IEnumerable<FileStep> steps, CancellationToken cancellation)
    {
        try
        {
            foreach (var step in steps)
            {
                cancellation.ThrowIfCancellationRequested();
                var failure = step is PointPart part
                    ? await WriteAsync(part, cancellation)
                    : await RunAsync((FileStatement)step);
                if (failure is not null)
                {
                    return failure;
                }
            }

            await schema.WarnOfEmptyDefaultsAsync();
            return null;
        }
        catch (ImportStopped stopped)
        {
            return stopped.Failure;
        }
    }

    public async Task<CliFailure?> CreateAsync(string database, CancellationToken cancellation) =>
        dryRun is null ? (await client.QueryAsync($"CREATE DATABASE {Quoting.Name(database)}", "", cancellation)).Failure : null;

    /// <summary>Only the parser can tell a semicolon in a name from one between statements.</summary>
    private static bool IsOneDefinition(string text) => ParsedQuery.Parse(text)
        is ParsedQuery.Parsed { Statements: [Statement.CreateDatabase or Statement.WritePolicy] };

    private async Task<CliFailure?> RunAsync(FileStatement statement)
    {
        // A data file must not be able to drop data or create users.
        if (!Definition().IsMatch(statement.Text) && !IsOneDefinition(statement.Text))
        {
            report.Refuse(statement.Line, $"{InputReport.Quote(statement.Text)} is not run: a DDL line creates or alters one "
                + "database, retention policy or continuous query");
            return null;
        }

        if (dryRun is not null)
        {
            await dryRun.WriteAsync($"# DDL\n{statement.Text}\n# DML\n");
            return null;
        }

        try
        {
            await schema.RunAsync(statement.Text);
            return null;
        }
        catch (ImportStopped stopped)
        {
            var message = $"line {statement.Line}: {stopped.Failure.Message.TrimEnd('.')}. Later lines were not read.";
            return stopped.Failure with { Message = Screen.Safe(message) };
        }
    }

    private async Task<CliFailure?> WriteAsync(PointPart part, CancellationToken cancellation)
    {
        if (_target != (part.Database, part.Policy) && await PrepareAsync(part, cancellation) is { } unprepared)
        {
            return unprepared;
        }

        _target = (part.Database, part.Policy);
        var before = report.Refused;
        var text = await types.ApplyAsync(part);
        if (dryRun is not null)
        {
            dryRun.Write(System.Text.Encoding.UTF8.GetString(text.Span));
        }
        else
        {
            var (refused, failure) = await client.WriteAsync(part.Route, text, cancellation);
            if (failure is not null)
            {
                return failure with
                {
                    Message = $"{failure.Message} Points from line {part.LineOf(1)} on may not be stored. Run the command again; duplicates are harmless.",
                };
            }

            Tell(refused, part);
        }

        (Stored, Bytes) = (Stored + part.Count - (report.Refused - before), Bytes + text.Length);
        Databases.Add(part.Database);
        report.Progress(Bytes);
        return null;
    }

    private async Task<CliFailure?> PrepareAsync(PointPart part, CancellationToken cancellation)
    {
        if (dryRun is not null)
        {
            dryRun.Write($"# CONTEXT-DATABASE: {part.Database}\n");
            dryRun.Write(part.Policy.Length > 0 ? $"# CONTEXT-RETENTION-POLICY: {part.Policy}\n" : "");
            return null;
        }

        var failure = await CreateAsync(part.Database, cancellation);
        if (failure is null)
        {
            await schema.UseAsync(part.Database, part.Policy);
        }

        return failure;
    }

    /// <summary>A node reports the first few rejected points by request line, and a count of all of them.</summary>
    private void Tell(string? refused, PointPart part)
    {
        if (refused is null)
        {
            return;
        }

        static int Number(Group group) => int.Parse(group.ValueSpan, CultureInfo.InvariantCulture);
        var partial = Partial().Match(refused);
        var (left, last) = (partial.Success ? Math.Min(Number(partial.Groups[2]), part.Count) : part.Count, 0);
        foreach (var line in (partial.Success ? partial.Groups[1].Value : refused).Split('\n'))
        {
            if (left > 0 && Place().Match(line) is { Success: true } place)
            {
                (left, last) = (left - 1, Number(place.Groups["line"]));
                report.Refuse(part.LineOf(last), line.Remove(place.Index, place.Length));
            }
        }

        if (left > 0)
        {
            var why = last == 0 ? $": {refused}" : "; a node explains only the first few of a request";
            report.Refuse(part.LineOf(1), $"{left} more points from here to line {part.LineOf(int.MaxValue)} were refused{why}", left);
        }
    }

    [GeneratedRegex("""^(CREATE|ALTER)\s+(DATABASE|RETENTION\s+POLICY|CONTINUOUS\s+QUERY)\s[^;]*;?\z""", RegexOptions.IgnoreCase)]
    private static partial Regex Definition();

    [GeneratedRegex(@"^partial write: (.*) dropped=([0-9]{1,9})\z", RegexOptions.Singleline)]
    private static partial Regex Partial();

    [GeneratedRegex(@" \(line (?<line>[0-9]{1,9})\)\z|(?<=') on line (?<line>[0-9]{1,9})(?=: )", RegexOptions.RightToLeft)]
    private static partial Regex Place();
}
