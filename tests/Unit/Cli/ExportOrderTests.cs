using System.Text.Json;
using Trefoil.Cli.Assert;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Cli;

public sealed class ExportOrderTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(30_000)]
    [InlineData(int.MaxValue)]
    public void Lines_are_sorted_however_many_runs_they_take(int runChars)
    {
        var random = new Prng(86);
        string[] parts = ["a", " ", "\u00e9", "\ud83d\ude00", "\uffee", "\u2028", "\ufeff", new('x', 9000)];
        var lines = Enumerable.Range(0, 300)
            .Select(_ => string.Concat(Enumerable.Range(0, random.Below(5)).Select(_ => parts[random.Below(8)])))
            .ToList();
        using var sorted = new SortedLines(Path.GetTempPath(), runChars);

        lines.ForEach(sorted.Add);

        Assert.Equal(lines.Order(StringComparer.Ordinal), sorted.Read());
    }

    [Fact]
    public void Lines_beyond_one_run_leave_the_memory()
    {
        using var sorted = new SortedLines(Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()), runChars: 4);
        sorted.Add("abc");

        Assert.Throws<DirectoryNotFoundException>(() => sorted.Add("d"));
    }

    [Fact]
    public void Claims_come_once_in_the_order_of_their_ingestion_and_the_summary_counts_their_acts()
    {
        using var order = Order(ExportContent.Everything);

        Assert.Equal(["gone", "twice", "c", "b", "a"], Ids(order));
        Assert.Equal(
            [
                "5 claims exported, with 2 votes, 2 reviews and 1 retractions",
                "After an import, run `trefoil assert learn` for each model of `trefoil assert models`.",
                "1 claims have an agent but no signature. Their import needs require_signatures off.",
            ],
            order.Summary.Lines(ExportContent.Everything));
    }

    [Fact]
    public void Without_histories_retracted_and_rejected_claims_are_left_out()
    {
        using var order = Order(ExportContent.Claims);

        Assert.Equal(["twice", "c", "b"], Ids(order));
        Assert.Equal(
            "3 claims exported; not exported: 2 retracted or rejected, 0 votes, 1 reviews",
            order.Summary.Lines(ExportContent.Claims).First());
    }

    [Fact]
    public void Many_votes_are_spread_over_lines_that_an_import_can_read()
    {
        using var order = new ExportOrder(Path.GetTempPath(), ExportContent.Everything);
        order.Add(Claim("a", "1-0"));
        Enumerable.Range(0, 4001).ToList().ForEach(i => order.Add(Event("vote", "a", $"2-{i}")));

        Assert.Equal(
            [2, 2001, 2001],
            order.Claims().Select(line => JsonElement.Parse(line).GetProperty("history").GetArrayLength()).Order());
    }

    private static IEnumerable<string?> Ids(ExportOrder order) =>
        order.Claims().Select(json => JsonElement.Parse(json).GetProperty("id").GetString());

    private static ExportOrder Order(ExportContent content)
    {
        var order = new ExportOrder(Path.GetTempPath(), content);
        FeedEvent[] events =
        [
            Event("retraction", "gone", "1-0"), Claim("a", "10-10"), Claim("b", "10-9"), Claim("twice", "11-0"),
            Claim("gone", "1-0"), Claim("c", "9-0", agent: "K"), Claim("twice", "2-0"), Claim("erased", "3-0"),
            Event("redaction", "erased", "12-0"), Event("vote", "a", "12-0"), Event("vote", "gone", "12-0"),
            Event("lifecycle", "a", "100-0", "Rejected"), Event("lifecycle", "a", "99-0", "Approved"),
            Event("lifecycle", "b", "12-0", "Approved"), Event("model", "m", "12-0"),
        ];
        Array.ForEach(events, order.Add);
        return order;
    }

    private static FeedEvent Claim(string id, string time, string? agent = null) =>
        Event("claim", id, time, assertion: new { id, agent });

    private static FeedEvent Event(string kind, string id, string time, string? state = null, object? assertion = null)
    {
        var hlc = $"{time}-{new NodeId(1, 1)}";
        return new(1, kind, JsonSerializer.SerializeToElement(new { id, hlc, state, assertion }));
    }
}
