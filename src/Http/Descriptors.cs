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
internal static unsafe partial class Descriptors
{
    /// <summary>RLIMIT_NOFILE. The runtime raises the soft limit to the hard one at start-up.</summary>
    public static int Limit { get; } = OpenFileLimit();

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
        + "reserved for files and peers. Raise it with 'ulimit -n' or LimitNOFILE";

    /// <summary>The soft RLIMIT_NOFILE on Linux and macOS; <see cref="int.MaxValue"/> where there is none.</summary>
    private static int OpenFileLimit()
    {
        var limits = stackalloc nuint[2];
        return OperatingSystem.IsWindows() || ResourceLimit(OperatingSystem.IsLinux() ? 7 : 8, limits) != 0
            ? int.MaxValue
            : (int)Math.Min(limits[0], int.MaxValue);
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int ResourceLimit(int resource, nuint* limits);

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
}
