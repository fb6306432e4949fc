using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Replication.Hints;

public sealed class HintDeliveryTests : IDisposable
{
    private const long AfterAnyPause = 60_000;
    private const byte Unreadable = 0xff;
    private static readonly NodeId Target = new(0, 1), First = new(0, 2), Second = new(0, 3);

    private readonly Routes _routes = new();
    private readonly HintStore _store;
    private readonly HintDelivery _delivery;

    public HintDeliveryTests()
    {
        var opened = HintStore.Open(new MemoryDisk(), "hints", new HintLimits(), () => true, new Prng(1));
        _store = ((HintOpenResult.Opened)opened).Store;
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

    [Fact]
    public void An_unreadable_hint_is_not_sent_and_counts_as_lost_once()
    {
        _delivery.Add(Target, [new[] { Unreadable }], 0);
        _store.Commit();
        _delivery.Answered(Assert.Single(_delivery.Tick(0)), isStored: false, 0);

        var retry = Assert.Single(_delivery.Tick(AfterAnyPause));
        _delivery.Answered(retry, isStored: true, AfterAnyPause);

        Assert.Equal([7], Assert.Single(retry.Parcel.Hints).ToArray());
        Assert.Equal(new HintLosses(0, 0, Unreadable: 1), _delivery.Report(AfterAnyPause));
        Assert.Empty(_store.Targets);
    }

    [Fact]
    public void Losses_are_reported_at_most_once_a_minute()
    {
        Assert.Null(_delivery.Report(0));
        Assert.Equal([1, null, null, 3], new[] { 0, 1, 59_999, 60_000 }.Select(nowMs =>
        {
            _delivery.Add(First, [new[] { Unreadable }], nowMs);
            _store.Commit();
            _delivery.Tick(nowMs);
            return _delivery.Report(nowMs)?.Unreadable;
        }));
    }

    public void Dispose() => _store.Dispose();

    private sealed class Routes : IHintRoutes
    {
        public bool IsRemoved { get; set; }

        public NodeId[]? Owners { get; set; } = [First, Second];

        public bool IsMember(NodeId node) => !IsRemoved;

        public bool IsUp(NodeId node) => false;

        public bool IsReadable(ReadOnlyMemory<byte> hint) => hint.Span[0] != Unreadable;

        public IReadOnlyList<HintParcel>? ToOwners(HintBatch batch) =>
            Owners?.Select(owner => new HintParcel(owner, batch.Hints)).ToList();
    }
}
