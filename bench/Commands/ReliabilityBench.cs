using System.Diagnostics;
using System.Globalization;
using Trefoil.Assertions.Learning;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Reliability;
using Trefoil.Primitives;

namespace Trefoil.Commands;

/// <summary>How long a reliability model takes to fit, and how often the lenses are right on labelled data.</summary>
internal static class ReliabilityBench
{
    private const int Agents = 1000;
    private const int AgentsPerQuestion = 5;

    private static readonly LensKind[] Scored =
        [LensKind.Recency, LensKind.Consensus, LensKind.Reliability, LensKind.Mean, LensKind.Median];

    /// <summary>The best of three runs for each size. Making the claims is not timed.</summary>
    public static void PrintTimes()
    {
        Console.WriteLine("   claims   add ms   fit ms  us/claim  model bytes");
        foreach (var count in (int[])[100_000, 250_000, 500_000, 1_000_000])
        {
            var claims = Generate(count);
            var (add, fit, bytes) = Enumerable.Range(0, 3).Select(_ => Time(claims)).MinBy(run => run.Add + run.Fit);
            Console.WriteLine($"{count,9} {add,8:0} {fit,8:0} {1000 * (add + fit) / count,9:0.00} {bytes,12}");
        }
    }

    /// <summary>
    /// Scores the lenses on a folder with answer.csv (question,worker,answer) and truth.csv (question,truth), each with
    /// a header and numbers as answers. The fit does not see the truth.
    /// </summary>
    public static void PrintScores(string folder)
    {
        var workers = new Dictionary<string, int>(StringComparer.Ordinal);
        var claims = Rows(folder, "answer.csv").Select((row, i) =>
        {
            workers.TryAdd(row[1], workers.Count);
            return Claim(i, row[0], "label", workers[row[1]],
                ValueOf(row[2]));
        }).ToLookup(claim => claim.Assertion.Subject.ToString());
        var model = new LearnedModel("", 1, 0, ReliabilityFit.Of(claims.SelectMany(question => question)));
        var truths = Rows(folder, "truth.csv").Where(row => claims.Contains(row[0])).ToArray();
        Console.WriteLine($"{folder}: {model.Model.Claims} claims of {workers.Count} agents, {truths.Length} truths");
        foreach (var lens in Scored)
        {
            var errors = truths.Select(row =>
            {
                var answer = Lens.Resolve([.. claims[row[0]]], new LensOptions { Lens = lens, Model = model });
                var truth = double.Parse(row[1], CultureInfo.InvariantCulture);
                var value = answer.Estimate ?? double.Parse($"{answer.Winner!.Object}", CultureInfo.InvariantCulture);
                return (Size: Math.Abs(value - truth), Truth: truth);
            }).ToArray();
            var right = 100.0 * errors.Count(error => error.Size == 0) / errors.Length;
            var off = 100.0 * errors.Count(error => error.Size > Math.Abs(error.Truth) / 1000) / errors.Length;
            var mean = errors.Average(error => error.Size);
            Console.WriteLine(
                $"  {lens,-12}{right,6:0.00} % right, {off,6:0.00} % off by over 0.1 %, mean error {mean:0.00}");
        }
    }

    private static ClaimObject ValueOf(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var whole)
        ? ClaimObject.Integer(whole)
        : ClaimObject.Number(double.Parse(text, CultureInfo.InvariantCulture));

    private static IEnumerable<string[]> Rows(string folder, string file) =>
        File.ReadLines(Path.Combine(folder, file)).Skip(1).Where(line => line.Length > 0)
            .Select(line => line.Split(','));

    private static (double Add, double Fit, int Bytes) Time(ClaimState[] claims)
    {
        GC.Collect();
        var (fit, watch) = (new ReliabilityFit(), Stopwatch.StartNew());
        Array.ForEach(claims, claim => fit.Add(claim));
        var added = watch.Elapsed.TotalMilliseconds;
        var bytes = fit.Fit(CancellationToken.None).Encode().Length;
        return (added, watch.Elapsed.TotalMilliseconds - added, bytes);
    }

    /// <summary>
    /// A third each of four classes, an open set of values, and numbers. Agents are 40 to 95 % right.
    /// </summary>
    private static ClaimState[] Generate(int count)
    {
        var random = new Prng(1);
        return [.. Enumerable.Range(0, count).Select(i =>
        {
            var (question, agent) = (i / AgentsPerQuestion, random.Below(Agents));
            var error = random.Chance(0.4 + (0.55 * agent / Agents)) ? 0 : 1 + random.Below(3);
            var (predicate, value) = (question % 3) switch
            {
                0 => ("class", ClaimObject.Integer((question + error) % 4)),
                1 => ("name", ClaimObject.Text($"name {question + error}")),
                _ => ("size", ClaimObject.Number(question + error)),
            };
            return Claim(i, $"item/{question}", predicate, agent, value);
        })];
    }

    private static ClaimState Claim(int number, string subject, string predicate, int agent, ClaimObject value) => new()
    {
        Id = AssertionId.Parse($"{number:x64}"),
        Ingested = new HybridTime(number, 0, default),
        Assertion = new Assertion
        {
            Subject = ConceptPath.Of(subject),
            Predicate = predicate,
            Object = value,
            ConfidencePpm = Ppm.One,
            Agent = AgentKey.Parse($"{agent + 1:x64}"),
        },
    };
}
