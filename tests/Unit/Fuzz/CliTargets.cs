using System.Text.Json;
using Trefoil.Assertions.Cluster;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Input;
using Trefoil.Cli.Local;
using Trefoil.Cli.TimeSeries;
using Trefoil.Cli.TimeSeries.Csv;
using Trefoil.Client;
using Trefoil.ControlPlane.Seeds;
using Trefoil.Gateway.Http;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Node.Configuration;
using Trefoil.Sharding.Planning;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.LineProtocol;
using Problem = Trefoil.Cli.Assert.Problem;

namespace Trefoil.Unit.Fuzz;

/// <summary>The small parsers of the command line, and those with which it and the gateway read answers.</summary>
internal static class CliTargets
{
    public static FuzzTarget Arguments() => new(
        input =>
        {
            var text = FuzzTargets.Text(input);
            _ = (SlotRanges.Read(text), SavePoint.Parse(text), FoundingVote.Parse(text), SeriesSelector.TryParse(text));
            _ = ShardStates.Parse(text)?.ToString();
            _ = (NodeList.Read(text, default), NodeList.HostOf(text, new Redirect(true, 7, new("", 1))));
            TomlLines.Apply(text, TomlLines.ParseSetting(text, out _) is { } setting ? [setting] : []);

            // No command line is longer.
            var value = text[..Math.Min(text.Length, 2000)];
            _ = ConfigKeys.All.Count(key => key.Set(new NodeConfig(), value, out _) is null);
        },
        "«№,»16383", "0-«1»", "«60 1 »", "«9»mb", "offline:«1,»2-9", "«a:1,»[::1]:2", "«max_»clients='1'\n[a]",
        "«a :1@2,h myself,master - 0 0 1 connected 0-5 7 [7->-b]\n»b c:1@2 slave a 0 0 1 connected",
        $"{new string('a', 32)} «1» a:1 3");

    public static FuzzTarget Answers() => new(
        input =>
        {
            var text = FuzzTargets.Text(input);
            _ = (Problem.Read(input), RangeNews.Read(input, default), ReadinessCheck.ReasonsIn(text));
            _ = (Subjects.InBody(input), Subjects.InQuery(text));
            foreach (var found in FeedReader.ReadAsync(new MemoryStream(input), default).ToBlockingEnumerable())
            {
                Show(found.Data);
            }
        },
        """{"code":"«a»","field":"\u001b","detail":"\ud83d\ude00","reasons":[«"a",»"b"],"ranges":"«AAAA»"}""",
        """{"subject":"a","message":«[»1«]»}""", "/?«a=1&»subject=%41", "«:\n\nid: №\nevent: claim\ndata: {}\n\n»",
        Event("""{"assertion":{"subject":"\u0061","object":{"Text":"«a»"},"validTo":«1»,"parents":[{"id":"a"}]}}"""),
        Event("""
            {"winner":{"id":"«a»","object":{"Number":1}},"groups":[«{"ids":["a"]},»{}],"tiers":[{"winner":{}}],
            "claims":[{"id":"a"}],"excluded":{"a":1},"decisions":[{"ids":["a"],"scores":[1]}],"conflict":0.5}
            """));

    /// <summary>The readers of points and claims, chosen by how the input begins.</summary>
    public static void Files(byte[] input)
    {
        using var file = new InputFile("f", new MemoryStream(input, 0, Math.Min(input.Length, 4000)));
        var report = new InputReport(file, TextWriter.Null, TimeProvider.System);
        try
        {
            _ = file.Head switch
            {
                ['[' or '{', ..] => JsonClaims.Read(file, report).Count(),
                ['s', 'u', ..] => new CsvClaims(new(file, ',', default), new(), null, null, report).Read().Count(),
                ['s' or 'n', ..] or ['#', 'c', ..] =>
                    new CsvPoints(new(file, null, default), new(), new(null, "m", [], [], [], KeepsLast: false), report)
                        .Steps("db", CancellationToken.None).Count(),
                _ => new PointFile(file.Text, new("db", "", TimePrecision.Seconds), false, report).Steps().Count(),
            };
        }
        catch (IOException)
        {
            // That is how they refuse a file.
        }
    }

    private static string Event(string json) => $"id: 1\nevent: claim\ndata: {json.ReplaceLineEndings("")}\n\n";

    private static void Show(JsonElement json) =>
        _ = (AnswerText.Rows(json).Count(), AnswerText.Claim(json), ExplainText.Of(json));
}
