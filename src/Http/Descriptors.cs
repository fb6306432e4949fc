using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Trefoil.Http;

/// <summary>
/// Divides the process's file descriptors, so that clients cannot take those that files and peers need.
/// </summary>
/// <remarks>
/// The kernel always hands out the lowest free descriptor. A new socket with a high number therefore proves that all
/// lower ones are in use, whoever opened them, and listeners need no shared counter: each refuses sockets whose number
/// lies in the reserve. Windows has no such limit.
/// </remarks>
internal static partial class Descriptors
{
    /// <summary>The limit of open files, after <see cref="RaiseLimit"/>.</summary>
    public static int Limit { get; } = RaiseLimit();

    /// <summary>The highest descriptors, which accepted clients never get.</summary>
    public static int Reserve { get; } = Math.Min(Limit / 4, 4096);

    /// <summary>
    /// Connections from peers should stay below this number: the upper half of the reserve is for files.
    /// </summary>
    public static int PeerCeiling => Limit - (Reserve / 2);

    /// <summary>About how many more clients fit now.</summary>
    public static int ClientRoom() => Math.Max(0, Limit - Reserve - LowestFree());

    /// <summary>Whether an accepted client may keep this descriptor.</summary>
    public static bool Admits(nint descriptor) => descriptor < Limit - Reserve;

    /// <summary>Whether a connection may be opened on a client's behalf. Those get a quarter of the reserve.</summary>
    public static bool MayConnect() => AdmitsSpare(LowestFree());

    /// <summary>Whether a connection beyond the limit of clients, or on a client's behalf, may keep this one.</summary>
    public static bool AdmitsSpare(nint descriptor) => descriptor < Limit - (Reserve / 4 * 3);

    /// <summary>The warning for a client limit that does not fit.</summary>
    public static string Lowered(string setting, long asked, long allowed) =>
        $"{setting} is lowered from {asked} to {allowed}: the limit of open files is {Limit}, and {Reserve} are "
        + "reserved for files and peers. Raise the hard limit with 'ulimit -Hn' or LimitNOFILE";

    /// <summary>Raises the soft RLIMIT_NOFILE to the hard one, which .NET's native runtime does not do.</summary>
    /// <returns>The limit that now applies; <see cref="int.MaxValue"/> where there is none.</returns>
    public static int RaiseLimit()
    {
        var openFiles = OperatingSystem.IsLinux() ? 7 : 8;
        if (OperatingSystem.IsWindows() || GetLimit(openFiles, out var limit) != 0)
        {
            return int.MaxValue;
        }

        // macOS has no native build, and may accept a limit that it does not grant.
        var isRaised = OperatingSystem.IsLinux() && SetLimit(openFiles, limit with { Soft = limit.Hard }) == 0;
        return (int)Math.Min(isRaised ? limit.Hard : limit.Soft, int.MaxValue);
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out ResourceLimit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in ResourceLimit limit);

    private static int LowestFree()
    {
        if (Limit == int.MaxValue)
        {
            return 0;
        }

        try
        {
            using var probe = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            return (int)probe.SafeHandle.DangerousGetHandle();
        }
        catch (SocketException)
        {
            return Limit;
        }
    }

    /// <summary><c>struct rlimit</c>.</summary>
    private readonly record struct ResourceLimit(nuint Soft, nuint Hard);
}
