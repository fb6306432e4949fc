using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>Spares each new node of a test the time for which it would listen for an earlier cluster.</summary>
internal static class QuickFounding
{
    /// <summary>The flags of a node that listens as long as by default.</summary>
    public static string[] Off { get; } = ["--founding-wait-ms", "1500"];

    /// <summary>Arguments of <c>trefoil</c>, with the setting added if they start nodes on the test's own ports.</summary>
    public static string[] Apply(string[] arguments) => arguments switch
    {
        _ when TestContext.Current.TestCase is { Explicit: true } || arguments.Contains(Off[0]) => arguments,
        ["serve" or "start", .. var rest] when rest.Contains("--rpc-port") && !rest.Contains("--cluster-file") =>
            [arguments[0], Off[0], "0", .. rest],
        ["local", "up", .. var rest] when rest.Contains("--nodes") => ["local", "up", "--set", "founding_wait_ms=0", .. rest],
        _ => arguments,
    };
}
