using Trefoil.Assertions.Http;
using Trefoil.Primitives;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Assertions.Rpc;

/// <summary>A node whose calls a test makes itself, without a wire.</summary>
/// <param name="accepted">What its hybrid clock reads, always; null: nobody cares.</param>
public abstract class CallTests(HybridTime? accepted = null) : IDisposable
{
    private static readonly FakeClock Clock = new(); // stands still

    /// <summary>What is stored there.</summary>
    protected AssertionService Service { get; } = LoneService.Open(Clock, accepted is { } reading ? () => reading : null);

    /// <summary>What it was told that others have accepted.</summary>
    protected IList<HybridTime> Observed { get; } = [];

    protected static long NowMs => Clock.GetUtcNow().ToUnixTimeMilliseconds();

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        Service.Dispose();
        GC.SuppressFinalize(this);
    }
}
