using Microsoft.Extensions.Logging;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.Node.Lifetime;

/// <summary>Shares the process's memory limit between the managed heap and the keys, which are outside it.</summary>
/// <remarks>The GC does not count native memory against its limit. Garbage and keys together could fill a container, so
/// the GC limit is lowered as the keys grow.</remarks>
internal sealed class HeapLimit(ILogger log)
{
    private readonly Lock _gate = new();
    private long _applied = Given;

    /// <summary>The limit at process start: 75 % of a container's, or DOTNET_GCHeapHardLimit; 0: none.</summary>
    public static long Given { get; } =
        GC.GetConfigurationVariables().GetValueOrDefault("GCHeapHardLimit") is long bytes ? bytes : 0;

    /// <summary>The most of <see cref="Given"/> that keys may use; 0: no limit.</summary>
    public static long KeyRoom => Math.Max(Given / 4, Given - Math.Clamp(Given / 4, 64L << 20, 256L << 20));

    /// <summary>Lowers a send window of 8 MiB to 1/128 of <see cref="KeyRoom"/>, and others in proportion.</summary>
    /// <remarks>A window takes several times its size while its buffer grows and its frames are queued.</remarks>
    public static int ScaleWindow(int bytes) =>
        KeyRoom == 0 ? bytes : (int)(bytes * Math.Clamp(KeyRoom / (double)(1 << 30), 1.0 / 16, 1));

    /// <summary>Tracks the keys' size until the timer is disposed. Call only if there is a limit.</summary>
    /// <remarks><paramref name="lend"/> is called as often, to take what others use off the keys' limit.</remarks>
    public static ITimer Share(TimeProvider time, ILogger log, Action lend)
    {
        SlabHeap.Limit = Given / 8 * 7;
        var (limit, period) = (new HeapLimit(log), TimeSpan.FromMilliseconds(500));
        return time.CreateTimer(_ => Tick(), null, period, period);

        void Tick()
        {
            lend();
            limit.Follow();
        }
    }

    /// <summary>A refresh suspends all threads, so the limit changes in steps.</summary>
    private void Follow()
    {
        lock (_gate)
        {
            var step = Given / 16;
            var wanted = Math.Max(Given - KeyRoom, Given - SlabHeap.ResidentBytes);
            if (Math.Abs(wanted - _applied) < step)
            {
                return;
            }

            _applied = wanted;
            if (!TryRefresh(wanted))
            {
                // More than the new limit is committed. If a GC does not help, keep the old one until the next step.
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                if (!TryRefresh(wanted))
                {
                    NodeLog.HeapLimitRefused(log, wanted >> 20, GC.GetGCMemoryInfo().TotalCommittedBytes >> 20);
                    return;
                }
            }

            NodeLog.HeapLimited(log, wanted >> 20);
        }
    }

    private static bool TryRefresh(long bytes)
    {
        try
        {
            AppContext.SetData("GCHeapHardLimit", (ulong)bytes);
            GC.RefreshMemoryLimit();
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }
}
