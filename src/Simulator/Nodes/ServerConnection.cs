using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Transport;

namespace Trefoil.Simulator.Nodes;

/// <summary>A connection's server side: <see cref="EpollConnection"/> with the world in place of a socket.</summary>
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
        _commands = server.Open(address, "10.0.0.0:7000", Abort, all.Dialer);
        (Client.Wake, Client.Parking.Completions) = (() => all.Post(this, Posted.Mail), TaskCreationOptions.None);
    }

    public Connection Client => _commands.Client;

    public bool IsClosed { get; private set; }

    /// <summary>True while on the list of connections with replies to send.</summary>
    public bool IsDirty { get; set; }

    public bool IsDeferred => _state == LoopState.Deferred && !IsClosed;

    /// <summary>True if it has replies that may not be sent yet.</summary>
    public bool IsHeld => !IsClosed && Client.Output.Length > 0;

    /// <summary>Takes the endorsement that comes with the next bytes, if any does.</summary>
    public void TakeEndorsement(Endorsement? endorsement) =>
        Client.HasEndorsedInput = endorsement is { } given && _server.Gate.Accepts(given);

    /// <summary>Receives client bytes. They are buffered in order while commands may not run.</summary>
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

    /// <summary>Marks the end of the client's input. As with an unread socket, this is noticed only once commands may
    /// run again, except by a blocking command.</summary>
    public void End()
    {
        _ended = true;
        Settle();
    }

    public void Run()
    {
        if (!IsClosed && _state == LoopState.Hungry && _query.Length > 0)
        {
            Continue(_query.Run(_commands));
        }

        Settle();
    }

    /// <summary>Resumes a deferred command if its work is done.</summary>
    public void Look()
    {
        if (!IsDeferred || !_commands.IsWorkDone)
        {
            return;
        }

        if (_commands.HasWorkFailed)
        {
            // // The command's reply is unknown, and the client would mistake a later reply for it.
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
        else if (!IsClosed && _state == LoopState.Hungry && _commands.Route.WantsTurn)
        {
            Continue(_query.Run(_commands));
        }
        else if (!IsClosed && Client.TakeMail())
        {
            _all.MarkDirty(this);
        }
    }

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

    /// <summary>Returns the buffers; the reply buffer only once no deferred work can write to it.</summary>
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
        if (!_ended || IsClosed)
        {
            return;
        }

        var isDone = _state == LoopState.Hungry && !_commands.Route.OutlivesInput();
        if (isDone || Client.Blocked is not null)
        {
            Close();
        }
    }

    private void Abort()
    {
        Client.IsClosing = true;
        _all.Post(this, Posted.Close);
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
            // // The writes behind these replies may be lost. As after a crash, the client must check for itself.
            Close();
            return false;
        }

        return true;
    }
}
