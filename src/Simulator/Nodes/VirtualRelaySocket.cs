#pragma warning disable RS0030 // The relay waits for its sockets with tasks; they complete in events of the world.
using System.Globalization;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Relay;
using Trefoil.Primitives;
using Trefoil.Simulator.Clients;
using Trefoil.Wire.Resp;

namespace Trefoil.Simulator.Nodes;

/// <summary>A relay's connection to another node, over the world's network.</summary>
internal sealed class VirtualRelaySocket(SimulatedMember from) : IRelaySocket
{
    /// <summary>Room for a few short replies and their checkpoints.</summary>
    private const int CutWithinBytes = 116;

    private readonly Simulation _world = from.Node.World;
    private readonly Queue<ReadOnlyMemory<byte>> _arrived = new();
    private readonly PreambleReply _reply = new();
    private ReadOnlyMemory<byte> _unread;
    private VirtualConnection? _connection;
    private TaskCompletionSource<bool>? _readable;
    private bool _isAsking;
    private bool _hasEnded;

    public bool WasConnected { get; private set; }

    public string Failure => "no answer";

    public async Task<RespReply?> AskAsync(HostPort address, byte[] preamble)
    {
        if (_world.NodeAt(address.Host) is not { } to)
        {
            return null;
        }

        Connect(to.Members.At(address.Port), preamble);
        _isAsking = true;
        var reply = await _reply.ReadAsync(ReadAsync);
        _isAsking = false;
        Count(Preamble.Parse(preamble)!, isAccepted: reply is { IsError: false });
        return reply;
    }

    public void Abandon()
    {
        if (_isAsking)
        {
            Dispose();
        }
    }

    public async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        if (_reply.TakeRest(buffer) is > 0 and var early)
        {
            return early;
        }

        while (_unread.IsEmpty && !_arrived.TryDequeue(out _unread) && !_hasEnded)
        {
            _readable = new();
            await _readable.Task;
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public ValueTask<int> WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        _connection!.Send(bytes.ToArray(), Endorsement.Of(from.Keys.Server.Member));
        return new(bytes.Length);
    }

    public void ShutdownSend() => _connection!.EndInput();

    public void Dispose()
    {
        _connection?.Close();
        _arrived.Clear();
        _unread = default;
    }

    private void Connect(SimulatedMember to, byte[] preamble)
    {
        var address = string.Create(CultureInfo.InvariantCulture, $"{from.Node.Host}:{41000 + to.Node.Index}");
        var filter = _world.Sabotage.Relayed(from.Node, preamble);
        _connection = VirtualConnection.Between(_world, from.Node.Index, address, to);
        _connection.Raw = bytes => Arrive(filter(bytes));
        _connection.Connected = isOpen =>
        {
            WasConnected |= isOpen;
            if (!isOpen)
            {
                _hasEnded = true;
                Arrive(filter([]));
            }
        };
        _connection.Send(preamble);
    }

    /// <summary>The bytes may be cut anywhere, even inside a checkpoint.</summary>
    private void Arrive(byte[] bytes)
    {
        var cut = (int)(_world.Now.Ticks % CutWithinBytes);
        ReadOnlyMemory<byte>[] parts = cut < bytes.Length ? [bytes.AsMemory(0, cut), bytes.AsMemory(cut)] : [bytes];
        foreach (var part in parts.Where(part => !part.IsEmpty))
        {
            _arrived.Enqueue(part);
        }

        from.After(TimeSpan.Zero, () => _readable?.TrySetResult(true));
    }

    private void Count(Preamble preamble, bool isAccepted)
    {
        if (!isAccepted)
        {
            return;
        }

        _world.Note("relay", from.Index, -1, 0, $"{preamble.Client} is relayed to {Narrator.Short(preamble.Receiver)}");
        _world.Counts.Add(SimulationCounts.Progress.Relayed);
        _world.Counts.Add(SimulationCounts.Progress.Detoured, preamble.IsDetour ? 1 : 0);
        _world.Counts.Add(SimulationCounts.Progress.Resumed, preamble.Keep is { Resumes: true } ? 1 : 0);
        _world.Counts.Add(SimulationCounts.Progress.SessionsRebuilt, preamble.Keep is { Silent: > 0 } ? 1 : 0);
    }
}
