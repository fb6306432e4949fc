using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Storage;
using Xunit;

namespace Trefoil.Unit.Replication.Hints;

public sealed class HintDeliveryTests : IDisposable
{
    private const long AfterAnyPause = 60_000;
    private static readonly NodeId Target = new(0, 1), First = new(0, 2), Second = new(0, 3);

    private readonly Routes _routes = new();
    private readonly HintStore _store;
    private readonly HintDelivery _delivery;

    public HintDeliveryTests()
    {
        _store = ((HintOpenResult.Opened)HintStore.Open(new MemoryDisk(), "hints", new HintLimits(), new Prng(1))).Store;
        _delivery = new HintDelivery(_store, _routes);
        _store.Add(Target, [7], 0);
        _store.Commit();
    }

    [Fact]
    public void Hints_go_to_their_target_while_it_is_a_member()
    {
        var send = Assert.Single(_delivery.Tick(0));

        Assert.Equal(Target, send.Parcel.To);
        Assert.Empty(_delivery.Tick(0));
        Assert.True(_delivery.Answered(send, isStored: true, 0));
        Assert.Empty(_store.Targets);
    }

    [Fact]
    public void The_removal_of_a_target_redirects_its_hints_at_once()
    {
        _delivery.Answered(Assert.Single(_delivery.Tick(0)), isStored: false, 0);
        Assert.Empty(_delivery.Tick(0));

        _routes.IsRemoved = true;

        Assert.Equal([First, Second], _delivery.Tick(0).Select(send => send.Parcel.To));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Redirected_hints_stay_until_every_owner_has_them(bool first, bool second)
    {
        _routes.IsRemoved = true;
        var sends = _delivery.Tick(0);

        Assert.False(_delivery.Answered(sends[0], first, 0));
        Assert.False(_delivery.Answered(sends[1], second, 0));

        Assert.Equal([false, true], _delivery.Tick(AfterAnyPause).Select(send => _delivery.Answered(send, true, 0)));
        Assert.Empty(_store.Targets);
    }

    [Fact]
    public void Hints_stay_while_their_data_has_no_owner()
    {
        (_routes.IsRemoved, _routes.Owners) = (true, null);

        Assert.Empty(_delivery.Tick(0));
        Assert.Equal([Target], _store.Targets);
    }

    public void Dispose() => _store.Dispose();

    private sealed class Routes : IHintRoutes
    {
        public bool IsRemoved { get; set; }

        public NodeId[]? Owners { get; set; } = [First, Second];

        public bool IsMember(NodeId node) => !IsRemoved;

        public bool IsUp(NodeId node) => false;

        public IReadOnlyList<HintParcel>? ToOwners(HintBatch batch) =>
            Owners?.Select(owner => new HintParcel(owner, batch.Hints)).ToList();
    }
}
