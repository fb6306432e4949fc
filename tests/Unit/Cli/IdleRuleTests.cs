using Trefoil.Cli.Serve;
using Xunit;

namespace Trefoil.Unit.Cli;

/// <summary>Each letter is the decision at one sample: none, young or full.</summary>
public sealed class IdleRuleTests
{
    private const long MiB = 1 << 20;

    private readonly IdleRule _rule = new();
    private TimeSpan _processorTime;
    private long _allocated;

    [Fact]
    public void An_idle_server_compacts_once_and_then_collects_only_young_objects()
    {
        Assert.Equal("NNF", Samples(3, size: 40));
        Assert.Equal(string.Concat(Enumerable.Repeat("NNNY", 25)), Samples(100, size: 20));
    }

    [Fact]
    public void A_server_that_computes_or_allocates_is_not_idle()
    {
        Assert.Equal("NNNNN", Samples(5, size: 40, busyMs: 1000));
        Assert.Equal("NNNNN", Samples(5, size: 40, allocates: 10));
    }

    [Fact]
    public void A_heap_that_has_grown_again_is_compacted_ten_minutes_after_the_last_time()
    {
        Assert.Equal("NNFN", Samples(3, size: 40) + Samples(1, size: 15));
        Assert.Equal("N", Samples(1, size: 40, allocates: 25));
        Assert.DoesNotContain('F', Samples(57, size: 40));
        Assert.Equal("F", Samples(1, size: 40));
    }

    [Fact]
    public void Many_small_objects_are_not_compacted() => Assert.Equal("NNNY", Samples(4, size: 90, smallObjects: 60));

    private string Samples(int count, long size, int busyMs = 100, long allocates = 1, long smallObjects = 12) =>
        string.Concat(Enumerable.Range(0, count).Select(_ =>
        {
            _processorTime += TimeSpan.FromMilliseconds(busyMs);
            _allocated += allocates * MiB;
            return _rule.Next(_processorTime, _allocated, size * MiB, smallObjects * MiB).ToString()[0];
        }));
}
