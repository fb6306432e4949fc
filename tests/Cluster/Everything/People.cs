using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Trefoil.Claims;
using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Security;

namespace Trefoil.Cluster.Everything;

/// <summary>Cohorts of people, whose addresses are updated by signed claims. Older cohorts are erased.</summary>
internal sealed class People(JudgedClient client, PeerCerts certs, int seed) : IDisposable
{
    private const int PerCohort = 50;
    private const int UpdatesPerCohort = 10 * PerCohort;

    /// <summary>An update whose answer was lost may still arrive, so the last cohorts are not erased yet.</summary>
    private const int KeptCohorts = 3;

    private readonly SigningKey _key = SigningKey.Generate();
    private readonly Random _forUpdates = new(seed);
    private readonly Random _forErased = new(seed);
    private readonly SocketsHttpHandler _handler = certs.Handler();
    private readonly Dictionary<Site, ClaimClient> _writers = [];
    private volatile int _updates; // that were acknowledged
    private int _erased; // cohorts

    /// <summary>Makes the next update, and reads it and one of the people before.</summary>
    public async Task UpdateAsync()
    {
        var (update, sentAt) = (_updates, Stopwatch.GetTimestamp());
        try
        {
            var receipt = await WriterOf(client.Site).SetAsync(new(SubjectOf(update), "address", $"street-{update}", 1));
            client.Verdicts.Answered("updates of claims", sentAt, SubjectOf(update), "False", $"{receipt.Replaced}");
        }
        catch (ClaimException error)
        {
            client.Verdicts.Failed("updates of claims", sentAt, SubjectOf(update), error.Message);
            return;
        }

        _updates++;
        var earlier = Math.Max(0, update - _forUpdates.Next(PerCohort));
        await ReadAsync("queries of claims", update, $"street-{update}");
        await ReadAsync("queries of claims", earlier, $"street-{earlier}");
    }

    /// <summary>Erases the oldest cohort that is due, and reads one of all those that were erased.</summary>
    public Task EraseAsync() => EraseAsync(before: (_updates / UpdatesPerCohort) + 1 - KeptCohorts);

    /// <summary>Erases all but the last cohort, or that one if it is the first.</summary>
    public async Task FinishAsync()
    {
        var cohorts = Math.Max(1, _updates / UpdatesPerCohort);
        for (var cohort = _erased; cohort < cohorts; cohort++)
        {
            await EraseAsync(before: cohorts);
        }
    }

    public void Dispose()
    {
        _writers.Values.ToList().ForEach(writer => writer.Dispose());
        _handler.Dispose();
    }

    private static string SubjectOf(int update) => $"people/{update / UpdatesPerCohort}/{update % PerCohort}";

    private static string Streets(HttpReply reply) => reply.Status == 200
        ? string.Join(' ', Regex.Matches(reply.Body, @"street-\d+").Select(match => match.Value).Distinct())
        : $"{reply}";

    private static bool AreOfSamePerson(string streets, int update) =>
        streets.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(street => int.Parse(street["street-".Length..], CultureInfo.InvariantCulture))
            .All(earlier => earlier <= update && SubjectOf(earlier) == SubjectOf(update));

    private async Task EraseAsync(int before)
    {
        if (_erased < before)
        {
            var (prefix, sentAt) = ($"people/{_erased}", Stopwatch.GetTimestamp());
            var erasure = await client.TrefoilAsync("assert", "erase", "--prefix", prefix);
            if (erasure.ExitCode != 0)
            {
                client.Verdicts.Failed("erasures", sentAt, prefix, erasure.Error);
                return;
            }

            var end = erasure.Output[erasure.Output.IndexOf(';', StringComparison.Ordinal)..].TrimEnd();
            client.Verdicts.Answered("erasures", sentAt, prefix, "; the content has left 3 nodes", end);
            _erased++;
        }

        if (_erased > 0)
        {
            await ReadAsync("erased claims", _forErased.Next(_erased * UpdatesPerCohort), "");
        }
    }

    private Task<bool> ReadAsync(string kind, int update, string expected) =>
        client.ReadAsync(
            kind, $"/v1/query?subject={SubjectOf(update)}", expected, Streets,
            isStale: seen => expected.Length > 0 && AreOfSamePerson(seen, update));

    private ClaimClient WriterOf(Site site)
    {
        if (!_writers.TryGetValue(site, out var writer))
        {
            var options = new ClaimClientOptions { Key = _key, Password = site.Password, Handler = _handler };
            var addresses = site.Running.Select(node => node.Api.Insert("http".Length, "s"));
            _writers[site] = writer = new(addresses, options with { User = "default", OnWarning = _ => { } });
        }

        return writer;
    }
}
