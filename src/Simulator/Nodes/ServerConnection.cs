using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Connections;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Transport;

namespace Trefoil.Simulator.Nodes;

/// <summary>The server's end of a client's connection: what <see cref="EpollConnection"/> is, with the world in place of a socket.</summary>
internal sealed class ServerConnection : IDisposable
{
    private readonly NodeConnections _all;
    private readonly KeyValueServer _server;
    private readonly QueryBuffer _query = new();
    private readonly Action<byte[]> _send;
    private readonly Action _closed;
    private readonly CommandLoop _commands;
    private LoopState _state;
    private bool _ended;

    public ServerConnection(NodeConnections all, KeyValueServer server, string address, Action<byte[]> send, Action closed)
    {
        (_all, _server, _send, _closed) = (all, server, send, closed);
        _commands = server.Open(address, "10.0.0.0:7000", () => all.Post(this, Posted.Close));
        (Client.Wake, Client.Parking.Completions) = (() => all.Post(this, Posted.Mail), TaskCreationOptions.None);
    }

    public Connection Client => _commands.Client;

    public bool IsClosed { get; private set; }

    /// <summary>On the list of those that have replies to send.</summary>
    public bool IsDirty { get; set; }

    /// <summary>A command of it waits for something.</summary>
    public bool IsDeferred => _state == LoopState.Deferred && !IsClosed;

    /// <summary>Replies of it may not leave yet.</summary>
    public bool IsHeld => !IsClosed && Client.Output.Length > 0;

    /// <summary>Bytes from the client: they wait in order while commands may not run.</summary>
    public void Arrive(byte[] bytes)
    {
        if (IsClosed)
        {
            return;
        }

        _server.Statistics.InputBytes += bytes.Length;
        _query.Append(bytes, _commands.Needed);
        _query.Report(Client);
    }

    /// <summary>The client sends no more. As with a socket that is not read, it shows only once commands may run, except to one that blocks.</summary>
    public void End()
    {
        _ended = true;
        Settle();
    }

    /// <summary>Runs what has arrived, if commands may run.</summary>
    public void Run()
    {
        if (!IsClosed && _state == LoopState.Hungry && _query.Length > 0)
        {
            Continue(_query.Run(_commands));
        }

        Settle();
    }

    /// <summary>Goes on if the work that a command waits for is done.</summary>
    public void Look()
    {
        if (!IsDeferred || !_commands.IsWorkDone)
        {
            return;
        }

        if (_commands.HasWorkFailed)
        {
            // Its reply is unknown, and later ones would be taken for it.
            Close();
            return;
        }

        _commands.Resume();
        Continue(Client.CloseAfterReply ? LoopState.Closing : _query.Run(_commands));
    }

    public void OnPosted(Posted what)
    {
        if (what == Posted.Close)
        {
            Close();
        }
        else if (!IsClosed && Client.TakeMail())
        {
            _all.MarkDirty(this);
        }
    }

    /// <summary>Sends what may leave.</summary>
    public void Flush()
    {
        if (IsClosed || !Send())
        {
            return;
        }

        if (Client.Output.Length == 0)
        {
            if (_state == LoopState.Closing)
            {
                Close();
            }
            else if (_state == LoopState.Full)
            {
                Continue(_query.Run(_commands));
            }
        }

        Settle();
    }

    public void Close()
    {
        if (!IsClosed)
        {
            IsClosed = true;
            _server.Clients.Remove(Client);
            _all.Remove(this);
            _closed();
            Dispose();
        }
    }

    /// <summary>Gives the buffers back; the replies' only once no deferred work can write to them.</summary>
    public void Dispose()
    {
        _query.Dispose();
        if (_state != LoopState.Deferred)
        {
            Client.Output.Dispose();
        }
    }

    private void Settle()
    {
        if (_ended && !IsClosed && (_state == LoopState.Hungry || Client.Blocked is not null))
        {
            Close();
        }
    }

    private void Continue(LoopState state)
    {
        _state = state;
        if (state == LoopState.Abort)
        {
            Close();
        }
        else
        {
            _all.MarkDirty(this);
        }
    }

    private bool Send()
    {
        int sendable;
        while ((sendable = _all.Sendable(Client, Client.Sendable())) > 0)
        {
            _send(Client.Output.Written[..sendable].ToArray());
            _server.Statistics.OutputBytes += sendable;
            Client.Sent(sendable);
        }

        if (sendable == Connection.Deposed)
        {
            // What these replies tell of may be lost: as after a crash, the client must find out by itself.
            Close();
            return false;
        }

        return true;
    }
}
