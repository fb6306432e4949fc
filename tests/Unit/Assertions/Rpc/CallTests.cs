using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Service;
using Trefoil.Primitives;
using Trefoil.Rpc.Barriers;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Assertions.Rpc;

/// <summary>A node whose calls a test makes itself, without a wire.</summary>
public abstract class CallTests : IDisposable
{
    private static readonly FakeClock Clock = new(); // stands still

    private readonly SilentCluster _cluster;

    /// <param name="accepted">What its hybrid clock reads, always; null: nobody cares.</param>
    private protected CallTests(HybridTime? accepted = null)
    {
        Service = LoneService.Open(Clock, accepted is { } reading ? () => reading : null);
        _cluster = SilentCluster.Alone(Service);
    }

    /// <summary>What is stored there.</summary>
    private protected AssertionService Service { get; }

    private protected AssertionCluster Alone => _cluster.View;

    private protected BarrierDriver Barriers => _cluster.View.Barriers;

    /// <summary>What it was told that others have accepted.</summary>
    private protected IList<HybridTime> Observed { get; } = [];

    protected static long NowMs => Clock.GetUtcNow().ToUnixTimeMilliseconds();

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _cluster.Dispose();
        Service.Dispose();
        GC.SuppressFinalize(this);
    }
}
