using Microsoft.Extensions.Logging;
using Trefoil.Primitives;

namespace Trefoil.Node.Lifetime;

internal static class Shutdown
{
    /// <summary>After a failed write or sync the disk's state is unknown: nothing more may be acknowledged.</summary>
    public static void AtOnce(ILogger log, Exception error)
    {
        if (error is InvariantViolation)
        {
            NodeLog.InvariantBroken(log, error);
            Environment.FailFast($"trefoil: {error.Message}", error);
        }

        if (error is UnknownFormat)
        {
            NodeLog.Unsupported(log, error.Message);
            Environment.FailFast($"trefoil: {error.Message}");
        }

        NodeLog.DiskFailed(log, error.Message);
        Environment.FailFast($"trefoil: disk failure: {error.Message}");
    }

    public static Func<ValueTask> Step(Action action) => () =>
    {
        action();
        return ValueTask.CompletedTask;
    };
}
