using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using Trefoil.Security;

namespace Trefoil.Http;

/// <summary>The metrics of a server process: its resources, its garbage collector and its certificates.</summary>
internal static class ProcessMetrics
{
    private static readonly Lazy<long> StartedSeconds = new(() =>
    {
        using var process = Process.GetCurrentProcess();
        return SecondsOf(process.StartTime);
    });

    public static void Register(MetricRegistry metrics, Func<Tls?> tls)
    {
        metrics.Gauge("process_resident_memory_bytes", "Resident memory of the process.", () => Environment.WorkingSet);
        metrics.Counter(
            "process_cpu_seconds_total", "User and system CPU time of the process.", [],
            () => [new(Environment.CpuUsage.TotalTime.TotalSeconds)]);
        metrics.Gauge("process_open_fds", "Open file descriptors. Absent on Windows.", OpenDescriptors);
        metrics.Gauge(
            "process_max_fds", "Limit of open file descriptors. Absent on Windows.",
            () => OperatingSystem.IsWindows() ? null : Descriptors.Limit);
        metrics.Gauge("process_start_time_seconds", "Unix time at which the process started.", () => StartedSeconds.Value);
        metrics.Gauge("trefoil_gc_heap_bytes", "Bytes in use on the managed heap.", () => GC.GetTotalMemory(false));
        metrics.Counter(
            "trefoil_gc_pause_seconds_total", "Time for which garbage collections paused the process.", [],
            () => [new(GC.GetTotalPauseDuration().TotalSeconds)]);
        metrics.Counter(
            "trefoil_gc_collections_total", "Garbage collections that included a generation: 0, 1 or 2.", ["generation"],
            () => Enumerable.Range(0, GC.MaxGeneration + 1).Select(age => new Reading(GC.CollectionCount(age), $"{age}")));
        metrics.Gauge(
            "trefoil_certificate_expiry_timestamp_seconds",
            "Unix time at which the node certificate, or the CA that issued it, expires. Absent without TLS.",
            ["certificate"], () => tls() is { } current ? Expiries(current.Certificate, current.Authorities) : []);
    }

    /// <summary>When the certificate ends, or that of its CA if that is earlier.</summary>
    public static DateTimeOffset EndOf(Tls tls) =>
        DateTimeOffset.UnixEpoch.AddSeconds(Expiries(tls.Certificate, tls.Authorities).Min(reading => reading.Value));

    /// <summary>During a CA rotation there are several authorities, and only the issuer's expiry hurts this node.</summary>
    private static Reading[] Expiries(X509Certificate2 own, X509Certificate2Collection authorities)
    {
        var issuers = authorities.Where(authority => authority.Subject == own.Issuer).ToList();
        var expiry = (issuers.Count > 0 ? issuers : [.. authorities]).Min(authority => authority.NotAfter);
        return [new(SecondsOf(own.NotAfter), "node"), new(SecondsOf(expiry), "ca")];
    }

    private static long SecondsOf(DateTime local) => new DateTimeOffset(local.ToUniversalTime()).ToUnixTimeSeconds();

    private static long? OpenDescriptors()
    {
        try
        {
            return OperatingSystem.IsWindows() ? null
                : Directory.EnumerateFileSystemEntries(OperatingSystem.IsLinux() ? "/proc/self/fd" : "/dev/fd").LongCount();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null; // Listing them needs a free descriptor too.
        }
    }
}
