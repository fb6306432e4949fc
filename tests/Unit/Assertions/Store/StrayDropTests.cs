using Trefoil.Assertions.Export;
using Trefoil.Assertions.Store;
using Trefoil.Storage.Files;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;

namespace Trefoil.Unit.Assertions.Store;

public sealed class StrayDropTests
{
    [Fact]
    public void A_drop_outlives_a_crash_and_spares_a_claim_with_a_later_act()
    {
        using var world = Open();
        var voted = Claim("a", "p", "v", 1);
        var gone = Claim("b", "p", "v", 2, voted.Id);
        world.Post(voted, gone, Vote(gone.Id, 1, 1, 3));
        var confirmed = world.Store.LastArrival;
        world.Post(Vote(voted.Id, 1, 1, 4));

        world.Store.Drop(new([voted.Id, gone.Id], confirmed));
        world.Crash(new(1), CrashMode.LoseAll);
        world.Start();

        using var reader = world.Store.Read();
        Assert.Equal(new StoreCounts(1, 2, 0), world.Store.Counts);
        Assert.Equal([voted.Id, voted.Id], reader.ArrivedAfter(0, 9).Select(arrival => arrival.Key.Id));
        Assert.Empty(reader.Children(voted.Id, null, 9));
        Assert.All(world.Post(gone, Vote(gone.Id, 1, 1, 3)), outcome => Assert.Equal(RecordOutcome.Created, outcome));
    }

    [Fact]
    public void An_archiver_goes_on_behind_a_dropped_claim()
    {
        using var world = Open();
        var gone = Claim("b", "p", "v", 2);
        world.Post(Claim("a", "p", "v", 1), gone);
        using var before = world.Ordered.Snapshot();
        var first = new ArrivalScan(before, 9);
        first.Read(new(default, ScanKind.Arrivals, default, 9000));

        world.Store.Drop(new([gone.Id], world.Store.LastArrival));
        world.Post(Claim("c", "p", "v", 3));

        using var after = world.Ordered.Snapshot();
        var next = new ArrivalScan(after, 9) { LastPosition = first.LastPosition };
        var page = next.Read(new(default, ScanKind.Arrivals, ArrivalScan.Head(before), 9000));
        Assert.Single(ScanPage.TryRead(page)!.Rows);
    }

    [Fact]
    public void An_archiver_starts_again_in_a_replaced_store_that_has_dropped_claims()
    {
        using var damaged = Open();
        using var replaced = Open();
        var gone = Claim("b", "p", "v", 2);
        damaged.Post(Claim("a", "p", "v", 1), gone);
        replaced.Post(Claim("new", "p", "v", 3), gone);
        replaced.Store.Drop(new([gone.Id], replaced.Store.LastArrival));

        using var before = damaged.Ordered.Snapshot();
        using var after = replaced.Ordered.Snapshot();
        var page = new ArrivalScan(after, 9).Read(new(default, ScanKind.Arrivals, ArrivalScan.Head(before), 9000));
        Assert.Single(ScanPage.TryRead(page)!.Rows);
    }
}
