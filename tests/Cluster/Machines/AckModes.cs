using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Machines;

/// <summary>The values of <c>replication_ack</c> that a test runs with.</summary>
internal static class AckModes
{
    /// <summary>No flag: <c>durable</c>, the default of <c>trefoil start</c>.</summary>
    public const string Default = "default";

    public const string Received = "received";

    /// <summary>The default in a test run, and both in soak.</summary>
    public static TheoryData<string> Sample => Soak.IsOn ? [Default, Received] : [Default];

    public static string[] Flags(string ack) => ack == Default ? [] : ["--replication-ack", ack];
}
