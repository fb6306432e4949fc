using Trefoil.KeyValue.Handlers.Geo;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Standalone;
using Xunit;

namespace Trefoil.Unit.KeyValue.Geo;

/// <summary>
/// What a search reads and where it stores. Replies are compared with Valkey's in the differential tests.
/// </summary>
public sealed class GeoTests
{
    [Fact]
    public void A_search_of_one_kilometre_reads_less_than_a_millionth_of_the_scores()
    {
        var cells = new GeoCircle(new GeoPoint(13.4, 52.5), 1000).Cover().ToList();
        Assert.InRange(cells.Sum(cell => cell.Scores.End - cell.Scores.First) / Math.Pow(2, 52), 1e-9, 1e-6);
    }

    [Theory]
    [InlineData("GEORADIUS {a}g 1 1 5 km STORE {a}near STORE {b}far")]
    [InlineData("GEORADIUS {a}g 1 1 5 km STORE storedist STOREDIST {b}far")]
    [InlineData("GEORADIUSBYMEMBER {a}g m 5 km STOREDIST {a}near ASC STOREDIST {b}far")]
    public void The_key_that_is_written_is_the_one_that_is_routed_and_checked(string command)
    {
        using var sharded = new RespSession();
        Assert.StartsWith("-CROSSSLOT", sharded.Run(command), StringComparison.Ordinal);

        using var standalone = new RespSession(StandaloneCluster.OfOne());
        Assert.Equal(":1 :1 :1 :2", standalone.Run($"GEOADD {{a}}g 1 1 m; {command}; ZCARD {{b}}far; DBSIZE"));
        Assert.Equal("*2 $4 {a}g $6 {b}far", standalone.Run($"COMMAND GETKEYS {command}"));
    }
}
