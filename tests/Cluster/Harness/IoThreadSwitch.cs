using System.Globalization;

namespace Trefoil.Cluster.Harness;

/// <summary><c>TREFOIL_TEST_IO_THREADS</c>: the <c>io_threads</c> of every server that a test starts and does not set it for.</summary>
internal static class IoThreadSwitch
{
    /// <summary>Options of <c>trefoil local up</c> for tests that always want several threads.</summary>
    public static string[] Four { get; } = ["--set", "io_threads=4"];

    /// <summary>Null if the variable is not set.</summary>
    public static int? Count { get; } = Environment.GetEnvironmentVariable("TREFOIL_TEST_IO_THREADS") is { Length: > 0 } text
        ? int.Parse(text, CultureInfo.InvariantCulture)
        : null;

    /// <summary>Arguments of <c>trefoil</c>, with the setting added if they start servers.</summary>
    public static string[] Apply(string[] arguments) => arguments switch
    {
        _ when Count is null || arguments.Any(word => word == "--io-threads" || word.StartsWith("io_threads=", StringComparison.Ordinal))
            => arguments,
        ["serve" or "start", .. var rest] => [arguments[0], "--io-threads", $"{Count}", .. rest],
        ["local", "up", .. var rest] => ["local", "up", "--set", $"io_threads={Count}", .. rest],
        _ => arguments,
    };
}
