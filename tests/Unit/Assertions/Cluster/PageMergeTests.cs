using System.Text.Json;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class PageMergeTests
{
    /// <summary>Walks pages of any size over keys that are spread over nodes at random, each of which ends its pages where it likes.</summary>
    [Fact]
    public void Pages_of_several_nodes_are_together_what_one_node_with_everything_would_list() => Check.One(
        Seeded.Config.WithMaxTest(300),
        Prop.ForAll(ArbMap.Default.ArbFor<byte[]>(), ArbMap.Default.ArbFor<PositiveInt>(), ArbMap.Default.ArbFor<PositiveInt>(), (where, limit, each) =>
        {
            var all = where.Select((_, i) => KeyOf(i)).Order(Comparer<ClaimKey>.Create(PageMerge.Compare)).ToList();
            var listed = new List<string>();
            for (ClaimKey? after = null; ;)
            {
                var parts = Enumerable.Range(0, 3).Select(node => Part([.. all.Where((_, i) => where[i] % 3 == node)], after, each.Get)).ToList();
                var (items, next) = PageMerge.Merge(parts, limit.Get);
                Assert.True(items.Count <= limit.Get);
                listed.AddRange(items.Select(item => item.GetProperty("subject").GetString() + " " + item.GetProperty("predicate").GetString()));
                if (next is null)
                {
                    break;
                }

                after = next;
            }

            Assert.Equal(all.Select(key => $"{key.Subject} {key.Predicate}"), listed);
        }));

    [Fact]
    public void Where_one_node_ended_early_what_others_have_beyond_waits_for_the_next_page()
    {
        var (items, next) = PageMerge.Merge([Part([KeyOf(2), KeyOf(4)], null, 1), Part([KeyOf(6)], null, 5)], 10);

        Assert.Equal("s/1", Assert.Single(items).GetProperty("subject").GetString());
        Assert.Equal(KeyOf(2), next);
    }

    private static ClaimKey KeyOf(int number) => new(ConceptPath.Of($"s/{number / 2}"), number % 2 == 0 ? "p" : "q");

    private static PagePart Part(IReadOnlyList<ClaimKey> keys, ClaimKey? after, int most)
    {
        var rest = keys.Where(key => after is null || PageMerge.Compare(key, after.Value) > 0).ToList();
        var page = rest.Take(most).Select(key => JsonSerializer.SerializeToElement(new { subject = key.Subject.ToString(), predicate = key.Predicate.ToString() })).ToList();
        return new PagePart(page, rest.Count > most ? rest[most - 1] : null);
    }
}
