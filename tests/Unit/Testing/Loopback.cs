using System.Net;
using System.Net.Sockets;
using Trefoil.Cli.Local;

namespace Trefoil.Unit.Testing;

/// <summary>Ports of this machine for servers of tests: on loopback, below the ephemeral range, so that no client's own port is in the way.</summary>
internal static class Loopback
{
    private const int First = 23000;
    private const int Last = 32000;

    /// <summary>Runs that begin together have neighbouring ids, and should not want the same ports.</summary>
    private static int _next = (int)(Environment.ProcessId * 397L % (Last - First));

    /// <summary>A listener on a port that was free.</summary>
    public static TcpListener Listen()
    {
        while (true)
        {
            var listener = new TcpListener(IPAddress.Loopback, NextPort());
            try
            {
                listener.Start();
                return listener;
            }
            catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                listener.Dispose();
            }
        }
    }

    /// <summary>A port that nobody has now.</summary>
    /// <remarks>
    /// The probe must not listen. A child process that another test starts holds a copy of every open socket until
    /// it runs its program, and a copy that listens would keep the port from the caller.
    /// </remarks>
    public static int FreePort() =>
        Enumerable.Range(0, Last - First).Select(_ => NextPort())
            .First(port => FreePorts.IsFree(port, SocketType.Stream));

    private static int NextPort() => First + (Interlocked.Increment(ref _next) % (Last - First));
}
