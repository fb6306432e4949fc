using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>
/// The tests that judge how a cluster notices and rides out a fault. Their nodes have the production timings, so each
/// test has the machine to itself. All other tests form the functional lane, which has <see cref="PatientTimings"/>.
/// </summary>
[CollectionDefinition(Name, DisableParallelization = true)]
[Trait("Lane", Name)]
public sealed class FaultLane
{
    public const string Name = "fault";

    /// <summary>Whether the running test, or the class whose fixture is starting, is in this lane.</summary>
    internal static bool IsCurrent => TestContext.Current.TestCollection?.TestCollectionDisplayName == Name;
}
