using System.Net.Sockets;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Transport;

/// <summary>The RESP port on Linux: starts and stops its event loops.</summary>
internal sealed class EpollTransport : IDisposable
{
    private readonly Socket[] _listeners;
    private readonly EpollLoop[] _loops;
    private readonly BusyScripts _busy;

    public EpollTransport(KeyValueServer server, Socket[] listeners)
    {
        (_listeners, _busy) = (listeners, server.Busy);
        _loops = new EpollLoop[server.Settings.IoThreads];
        server.Threads = new CommandThreads(_loops.Length);
        var shared = _loops.Length > 1 ? new LoopLock() : null;
        var acceptor = new EpollAcceptor(
            server, Array.ConvertAll(listeners, static each => (int)each.SafeHandle.DangerousGetHandle()), _loops);
        for (var i = 0; i < _loops.Length; i++)
        {
            _loops[i] = new EpollLoop(server, i, shared, i == 0 ? acceptor : null);
        }

        server.Store.Log?.Released = OnReleased;
        server.Store.Log?.SendReleased = () => Array.ForEach(_loops, static loop => loop.SendReleased());
        server.Gate.Woken = OnReleased;
        server.ReplaceStuckThreads = () => Array.ForEach(_loops, static loop => loop.ReplaceIfWriting());
        _busy.ServeClients = () => Array.ForEach(_loops, static loop => loop.ServeWhileBusy());
        Array.ForEach(_loops, loop => loop.Start());
    }

    /// <summary>The first loop stops first, so that no client is handed to one that has ended.</summary>
    public void Dispose()
    {
        _busy.TryStop();
        Array.ForEach(_loops, loop => loop.Dispose());
        Array.ForEach(_listeners, listener => listener.Dispose());
    }

    private void OnReleased() => Array.ForEach(_loops, static loop => loop.OnReleased());
}
