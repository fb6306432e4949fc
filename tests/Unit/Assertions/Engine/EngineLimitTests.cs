using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Unit.Assertions.Store;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;

namespace Trefoil.Unit.Assertions.Engine;

/// <summary>Each limit of the engine, at it and one beyond.</summary>
public class EngineLimitTests
{
    private static readonly EngineLimits Three = new() { Candidates = 3, Compared = 3, Proven = 3, Traced = 3, Children = 3, Counted = 3, KeysOfPlace = 3, ClaimsOfPlace = 3, Voters = 3 };
    private static readonly LensOptions Skeptic = new() { Lens = LensKind.Skeptic };
    private static readonly (long, long) Between = (5, 50);

    [Fact]
    public void One_key_with_too_many_claims_is_refused_where_it_alone_is_asked_for()
    {
        using var world = Filled("full p 3", "over p 4");
        using var reader = world.Store.Read();
        var (full, over) = (KeySelection.Of(ConceptPath.Of("full"), "p"), KeySelection.Of(ConceptPath.Of("over"), "p"));

        Assert.Null(AssertionEngine.Ask(reader, full, Skeptic, Page(10), out var answers));
        Assert.Equal(3, Assert.Single(answers.Answers).Answer!.Candidates);
        Assert.Equal(RefusalCodes.TooManyClaims, AssertionEngine.Ask(reader, over, Skeptic, Page(10), out _)!.Code);
        Assert.Null(AssertionEngine.Compare(reader, full, new LensOptions(), Between, Page(10), out _));
        Assert.Equal(RefusalCodes.TooManyClaims, AssertionEngine.Compare(reader, over, new LensOptions(), Between, Page(10), out _)!.Code);
    }

    [Fact]
    public void Among_others_a_key_with_too_many_claims_says_so_and_the_rest_is_answered()
    {
        using var world = Filled("a p 1", "b p 4", "b q 1", "c p 1");
        using var reader = world.Store.Read();

        Assert.Equal("a p 1, b p too many, b q 1, c p 1", string.Join(", ", Asked(reader, KeySelection.Under(""), Three).Select(Show)));
        Assert.Equal("b p too many, b q 1", string.Join(", ", Asked(reader, KeySelection.Of(ConceptPath.Of("b")), Three).Select(Show)));
        Assert.Equal("a p 0→1, b p too many, b q 0→1, c p 0→1", string.Join(", ", Compared(reader, KeySelection.Under(""), Three).Select(Show)));
    }

    [Fact]
    public void A_key_is_refused_by_the_size_of_its_claims_too()
    {
        using var world = Filled("a p 2");
        using var reader = world.Store.Read();
        var selection = KeySelection.Of(ConceptPath.Of("a"), "p");
        var size = reader.Candidates(ConceptPath.Of("a"), "p", 10).Claims.Sum(PageLimits.SizeOf);

        Assert.Null(AssertionEngine.Ask(reader, selection, Skeptic, Page(10, new EngineLimits { Bytes = size }), out _));
        Assert.Equal(
            RefusalCodes.TooManyClaims,
            AssertionEngine.Ask(reader, selection, Skeptic, Page(10, new EngineLimits { Bytes = size / 2 }), out _)!.Code);
    }

    [Fact]
    public void A_page_of_a_diff_ends_where_enough_claims_were_looked_at_though_nothing_changed()
    {
        using var world = Filled([.. Enumerable.Range(0, 9).Select(i => $"s/{i} p 1")], ms: 1);
        world.Post(Claim("s/8", "p", "new", 20));
        using var reader = world.Store.Read();
        foreach (var (limits, pages) in ((EngineLimits, int)[])[
            (new EngineLimits(), 1), (new EngineLimits { Candidates = 3 }, 3), (new EngineLimits { Compared = 3 }, 3), (new EngineLimits { Bytes = 1 }, 9)])
        {
            var (seen, after, changes) = (0, (ClaimKey?)null, new List<KeyChange>());
            do
            {
                Assert.Null(AssertionEngine.Compare(reader, KeySelection.Under("s"), new LensOptions(), Between, new PageRequest(after, 100) { Limits = limits }, out var page));
                changes.AddRange(page.Changes);
                (seen, after) = (seen + 1, page.Next);
            }
            while (after is not null);

            Assert.Equal(pages, seen);
            Assert.Equal("s/8", Assert.Single(changes).Key.Subject.ToString());
        }
    }

    [Fact]
    public void A_question_that_nobody_waits_for_ends()
    {
        using var world = Filled("a p 1");
        using var reader = world.Store.Read();
        var gone = new PageRequest(null, 10, new CancellationToken(canceled: true));

        Assert.Throws<OperationCanceledException>(() => AssertionEngine.Ask(reader, KeySelection.Under(""), new LensOptions(), gone, out _));
        Assert.Throws<OperationCanceledException>(() => AssertionEngine.Compare(reader, KeySelection.Under(""), new LensOptions(), Between, gone, out _));
        Assert.Throws<OperationCanceledException>(() => AssertionEngine.Browse(reader, "a", default, 10, 0, gone.Ended));
    }

    [Fact]
    public void So_many_agents_vote_and_no_more_and_those_who_have_may_again()
    {
        using var world = Filled("a p 1", "b p 1");
        AssertionId id;
        using (var reader = world.Store.Read())
        {
            id = reader.Candidates(ConceptPath.Of("a"), "p", 1).Claims[0].Id;
        }

        for (var agent = 1; agent <= 5; agent++)
        {
            using var reader = world.Store.Read();
            Assert.Equal(agent <= 3 ? null : RefusalCodes.TooManyVotes, AssertionEngine.Check(reader, new PostedVote(id, Agent(agent), 1), Three)?.Code);
            world.Post(Vote(id, agent, 1, 20)); // as a replica has it, which never asks
        }

        using var after = world.Store.Read();
        Assert.Equal(5, after.State(id)!.Votes.Count);
        Assert.Null(AssertionEngine.Check(after, new PostedVote(id, Agent(4), -1), Three));
        Assert.Null(AssertionEngine.Check(after, new PostedVote(id, Agent(9), 1)));
        Assert.Null(AssertionEngine.Check(after, new PostedVote(after.Candidates(ConceptPath.Of("b"), "p", 1).Claims[0].Id, Agent(9), 1), Three));
        Assert.Equal((2, 5), (after.CountVotes(id, 2), after.CountVotes(id, 10)));
    }

    [Fact]
    public void A_proof_is_made_over_so_many_claims_and_no_more()
    {
        using var world = Filled("full p 2", "full q 1", "over p 2", "over q 2");
        using var reader = world.Store.Read();

        Assert.Null(AssertionEngine.Prove(reader, First("full"), out var proof, Three));
        Assert.Equal(3, proof!.Count);
        Assert.Equal(RefusalCodes.TooManyClaims, AssertionEngine.Prove(reader, First("over"), out _, Three)!.Code);

        AssertionId First(string subject) => reader.Candidates(ConceptPath.Of(subject), "p", 1).Claims[0].Id;
    }

    [Fact]
    public void A_trace_has_so_many_claims_and_children_and_says_what_it_leaves_out()
    {
        using var world = Open();
        var chain = new List<Trefoil.Assertions.Records.Record.Claim>();
        for (var i = 0; i < 4; i++)
        {
            chain.Add(Claim("chain", "p", $"{i}", i, [.. chain.TakeLast(1).Select(claim => claim.Id)]));
        }

        var roots = new[] { Claim("r", "p", "full", 1), Claim("r", "p", "over", 1) };
        world.Post([.. chain, .. roots, .. Enumerable.Range(0, 7).Select(i => Claim("c", "p", $"{i}", 2, roots[i < 3 ? 0 : 1].Id))]);
        using var reader = world.Store.Read();

        Assert.Equal((3, 1, false), Traced(chain[2].Id, Three));
        Assert.Equal((3, 0, true), Traced(chain[3].Id, Three));
        Assert.Equal((1, 3, false), Traced(roots[0].Id, Three));
        Assert.Equal((1, 3, true), Traced(roots[1].Id, Three));
        Assert.Equal((1, 0, true), Traced(chain[3].Id, new EngineLimits { Bytes = 1 }));

        (int, int, bool) Traced(AssertionId id, EngineLimits limits)
        {
            Assert.Null(AssertionEngine.Trace(reader, id, 100, out var trace, limits));
            return (trace!.Claims.Count, trace.Children.Count, trace.IsCut);
        }
    }

    [Fact]
    public void A_place_says_what_of_it_was_not_looked_at()
    {
        using var world = Filled("full p 1", "full q 1", "full r 1", "over o 1", "over p 1", "over q 1", "over r 1", "many p 4");
        using var reader = world.Store.Read();
        var (full, over, many) = (Browse("full"), Browse("over"), Browse("many"));

        Assert.Equal((new ClaimCount(3, false), 3, false), (full.Claims, full.Own.Count, full.HasMoreOwn));
        Assert.Equal((new ClaimCount(3, true), 3, true), (over.Claims, over.Own.Count, over.HasMoreOwn));
        Assert.All(full.Own, own => Assert.False(own.IsPartial));
        Assert.Equal((true, 3, false), (Assert.Single(many.Own).IsPartial, many.Own[0].Answer.Candidates, many.HasMoreOwn));
        Assert.Equal(
            [("full", false), ("many", true), ("over", true)],
            Browse("").Below.Select(child => (child.Path.ToString(), child.IsPartial)));

        ConceptPage Browse(string path) => AssertionEngine.Browse(reader, path, default, 10, 0, TestContext.Current.CancellationToken, Three);
    }

    private static PageRequest Page(int limit, EngineLimits? limits = null) => new(null, limit) { Limits = limits ?? Three };

    private static List<KeyAnswer> Asked(AssertionReader reader, KeySelection selection, EngineLimits limits)
    {
        var (answers, after) = (new List<KeyAnswer>(), (ClaimKey?)null);
        do
        {
            Assert.Null(AssertionEngine.Ask(reader, selection, Skeptic, new PageRequest(after, 100) { Limits = limits }, out var page));
            answers.AddRange(page.Answers);
            after = page.Next;
        }
        while (after is not null);
        return answers;
    }

    private static List<KeyChange> Compared(AssertionReader reader, KeySelection selection, EngineLimits limits)
    {
        var (changes, after) = (new List<KeyChange>(), (ClaimKey?)null);
        do
        {
            Assert.Null(AssertionEngine.Compare(reader, selection, new LensOptions(), Between, new PageRequest(after, 100) { Limits = limits }, out var page));
            changes.AddRange(page.Changes);
            after = page.Next;
        }
        while (after is not null);
        return changes;
    }

    private static string Show(KeyAnswer answer) => $"{answer.Key.Subject} {answer.Key.Predicate} {answer.Answer?.Candidates.ToString() ?? "too many"}";

    private static string Show(KeyChange change) =>
        $"{change.Key.Subject} {change.Key.Predicate} " + (change.Before is null ? "too many" : $"{change.Before.Candidates}→{change.After!.Candidates}");

    /// <summary>Each as "subject predicate count", claims of one instant.</summary>
    private static StoreWorld Filled(params string[] claims) => Filled(claims, ms: 10);

    private static StoreWorld Filled(string[] claims, long ms)
    {
        var world = Open();
        world.Post([.. claims.Select(text => text.Split(' ')).SelectMany(parts =>
            Enumerable.Range(0, int.Parse(parts[2], System.Globalization.CultureInfo.InvariantCulture)).Select(i => Claim(parts[0], parts[1], $"{i}", ms)))]);
        return world;
    }
}
