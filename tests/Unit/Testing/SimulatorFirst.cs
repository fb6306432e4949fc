using Xunit;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(Trefoil.Unit.Testing.SimulatorFirst))]

namespace Trefoil.Unit.Testing;

/// <summary>Starts the longest classes first, so that none of them ends a run alone on an idle machine.</summary>
public sealed class SimulatorFirst : ITestCollectionOrderer
{
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection =>
        [.. DefaultTestCollectionOrderer.Instance.OrderTestCollections(testCollections).OrderBy(
            collection => !collection.TestCollectionDisplayName.Contains(".Simulator.", StringComparison.Ordinal))];
}
