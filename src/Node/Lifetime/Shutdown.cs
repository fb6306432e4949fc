using Microsoft.Extensions.Logging;
using Trefoil.Primitives;

namespace Trefoil.Node.Lifetime;

internal static class Shutdown
{
    /// <summary>A failed disk may also hang, and that must not keep the process alive.</summary>
    private static readonly TimeSpan LastWritesWait = TimeSpan.FromSeconds(1);

    /// <summary>Raised before a disk failure ends the process, and with it every node that it hosts.</summary>
    public static event Action? DiskFailing;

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
        var lastWrites = new Thread(static () => DiskFailing?.Invoke()) { IsBackground = true, Name = "disk-failed" };
        lastWrites.Start();
        lastWrites.Join(LastWritesWait);
        Environment.FailFast($"trefoil: disk failure: {error.Message}");
    }

    public static Func<ValueTask> Step(Action action) => () =>
    {
        action();
        return ValueTask.CompletedTask;
    };
}
