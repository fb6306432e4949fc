using System.Runtime.InteropServices;
using Trefoil.Http;
using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Transport;

/// <summary>Accepts clients and hands each to a loop for good. Only the first loop calls it.</summary>
internal sealed unsafe class EpollAcceptor(KeyValueServer server, int[] listening, IReadOnlyList<EpollLoop> loops)
{
    /// <summary>Connections accepted per round, so that a storm of them does not starve the others.</summary>
    private const int MaxAccepts = 1000;

    public int[] Listeners => listening;

    /// <summary>False if descriptors or memory ran out: the queue then stays readable.</summary>
    public bool AcceptAll(int listener)
    {
        var address = stackalloc byte[SocketAddresses.MaxBytes];
        for (var i = 0; i < MaxAccepts; i++)
        {
            var length = SocketAddresses.MaxBytes;
            var descriptor = LibC.Accept(listener, address, &length, LibC.SocketNonBlocking | LibC.SocketCloseOnExec);
            if (descriptor < 0)
            {
                return Marshal.GetLastPInvokeError() is LibC.WouldBlock or LibC.Interrupted or LibC.ConnectionAborted;
            }

            Welcome(descriptor, SocketAddresses.Text(new ReadOnlySpan<byte>(address, length)));
        }

        return true;
    }

    private void Welcome(int descriptor, string address)
    {
        if (!Descriptors.AdmitsSpare(descriptor))
        {
            server.Statistics.RejectedConnections++;
            Refuse(descriptor);
            return;
        }

        EpollLoop? loop = null;
        var connection = ClientDoor.Admit(server, isShortOfDescriptors: !Descriptors.Admits(descriptor), () =>
        {
            loop = loops[server.Threads.Assign()];
            return new(new SocketChannel(descriptor, loop), address, SocketAddresses.Local(descriptor), server, loop);
        });
        if (connection is null)
        {
            Refuse(descriptor);
            return;
        }

        SetOptions(descriptor);
        loop!.Post(connection, Posted.Accepted);
    }

    private static void Refuse(int descriptor)
    {
        fixed (byte* text = ClientListener.RespRefusal)
        {
            _ = LibC.Send(descriptor, text, ClientListener.RespRefusal.Length, LibC.NoSignal);
        }

        _ = LibC.Close(descriptor);
    }

    private void SetOptions(int descriptor)
    {
        Set(descriptor, LibC.LevelTcp, LibC.NoDelay, 1);
        var seconds = server.Settings.TcpKeepAliveSeconds;
        if (seconds > 0)
        {
            Set(descriptor, LibC.LevelSocket, LibC.KeepAlive, 1);
            Set(descriptor, LibC.LevelTcp, LibC.KeepIdle, seconds);
            Set(descriptor, LibC.LevelTcp, LibC.KeepInterval, Math.Max(1, seconds / 3));
            Set(descriptor, LibC.LevelTcp, LibC.KeepCount, 3);
        }
    }

    private static void Set(int descriptor, int level, int option, int value) => _ = LibC.SetOption(descriptor, level, option, &value, sizeof(int));
}
