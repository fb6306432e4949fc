using System.Runtime.CompilerServices;
using System.Runtime.Versioning;
using Xunit;

// The node limit decides how many tests run at once. The limit on classes is for those that start no cluster.
[assembly: Trefoil.Cluster.Harness.NodeLimit]
[assembly: Xunit.v3.Parallelization(MaxThreads = 6)]
[assembly: TestCollectionOrderer(typeof(Trefoil.Cluster.Harness.LongestFirst))]

// Signals, /proc and the tools that the scenarios drive.
[assembly: SupportedOSPlatform("linux")]

namespace Trefoil.Cluster.Harness;

internal static class RunnerSetup
{
    /// <summary>Tests block on sockets, which must not delay the continuations of others.</summary>
    [ModuleInitializer]
    internal static void WidenThreadPool() => ThreadPool.SetMinThreads(32, 32);
}
