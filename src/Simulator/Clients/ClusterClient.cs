using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Simulator.Nodes;
using Trefoil.Wire.Resp;

namespace Trefoil.Simulator.Clients;

/// <summary>A cluster client: it caches slot owners, follows redirections, and retries what did not run.</summary>
/// <remarks>One request at a time. It never resends an unanswered write, which could then apply twice.</remarks>
internal sealed class ClusterClient(Simulation world, int index, Prng random)
{
    /// <summary>Redirections followed immediately. After that the client waits, as for TRYAGAIN.</summary>
    private const int MaxRedirections = 5;

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(4);

    /// <summary>Errors that guarantee that the command has not run and will not run.</summary>
    private static readonly string[] Refusals = ["MOVED ", "ASK ", "TRYAGAIN ", "CLUSTERDOWN ", "NOREPLICAS ", "READONLY ", "MASTERDOWN ", "LOADING ", "EXECABORT ", "CROSSSLOT "];

    private readonly SortedDictionary<(int Node, ClientSession Session), VirtualConnection> _connections = [];
    private readonly SortedDictionary<int, SimulatedMember> _owners = [];

    /// <summary>This client is machine <c>nodes + index</c> of the network.</summary>
    public int Index => index;

    public Prng Random => random;

    /// <summary>Sends a request to its slot's owner until it has run, its outcome is unknown, or time is up.</summary>
    public void Do(ClientRequest request, TimeSpan patience, Action<ClientAnswer> told) => new Attempts(this, request, world.Now + patience, told).Send();

    /// <summary>A lower bound of the wall clock that answers a call to this node, which may relay it.</summary>
    public long OwnerWallMs(SimulatedNode called) =>
        world.Lifecycle is { IsStandalone: true } ? world.Nodes.Min(node => node.Clock.WallMs) : called.Clock.WallMs;

    /// <summary>Sends a command to this node and no other, once.</summary>
    public void Ask(SimulatedNode node, Action<ClientAnswer> told, params string[] command) =>
        new Attempts(this, ClientRequest.Write(-1, command) with { Session = ClientSession.Local }, world.Now, told)
            .SendTo(node.Members.Own, asking: false);

    /// <summary>Reads from a possibly stale replica over a dedicated connection.</summary>
    public void AskReplica(SimulatedNode node, Action<RespReply?> told, params string[] command)
    {
        var connection = To(node.Members.Own, ClientSession.ReadOnly);
        var waits = true;
        connection.Call(command, reply =>
        {
            waits = false;
            told(reply);
        });
        world.Queue.At(world.Now + AnswerLimit, () =>
        {
            if (waits)
            {
                connection.Close();
            }
        });
    }

    private static bool IsRefusal(string? error) => error is not null && Array.Exists(Refusals, start => error.StartsWith(start, StringComparison.Ordinal));

    private static string[][] OpeningOf(ClientSession session) => session switch
    {
        ClientSession.Local => [["TREFOIL.LOCAL"]],
        ClientSession.ReadOnly => [["TREFOIL.LOCAL"], ["READONLY"]],
        ClientSession.OwnDatabase => [["SELECT", "5"]],
        _ => [],
    };

    private VirtualConnection To(SimulatedMember node, ClientSession session)
    {
        if (_connections.TryGetValue((node.Index, session), out var open) && open.IsOpen)
        {
            return open;
        }

        var connection = _connections[(node.Index, session)] = VirtualConnection.Open(world, index, node);
        foreach (var command in OpeningOf(session))
        {
            connection.Call(command, reply =>
            {
                if (reply is { IsError: true })
                {
                    connection.Close();
                }
            });
        }

        return connection;
    }

    private SimulatedMember OwnerOf(int slot)
    {
        if (_owners.TryGetValue(slot, out var owner) && !random.Chance(0.01))
        {
            return owner;
        }

        return world.Nodes[random.Below(world.Nodes.Count)].Members.Own;
    }

    /// <summary>One request in flight.</summary>
    private sealed class Attempts(ClusterClient client, ClientRequest request, TimeSpan until, Action<ClientAnswer> told)
    {
        private readonly Simulation _world = client.World;
        private TimeSpan _called;
        private long _calledWallMs;
        private SimulatedMember? _node;
        private int _redirections;
        private int _attempt;

        public void Send() => SendTo(client.OwnerOf(request.Slot), asking: false);

        public void SendTo(SimulatedMember node, bool asking)
        {
            (_node, _called, _calledWallMs) = (node, _world.Now, client.OwnerWallMs(node.Node));
            var (attempt, connection) = (++_attempt, client.To(node, request.Session));
            var (replies, expected) = (new List<RespReply>(), request.Commands.Count + (asking ? 1 : 0));
            void Heard(RespReply? reply)
            {
                if (attempt != _attempt)
                {
                    return;
                }

                if (reply is null)
                {
                    _attempt++;
                    Unanswered(connection);
                    return;
                }

                replies.Add(reply);
                if (replies.Count == expected)
                {
                    _attempt++;
                    Answered(asking ? replies.GetRange(1, replies.Count - 1) : replies);
                }
            }

            if (asking)
            {
                connection.Call(["ASKING"], Heard);
            }

            foreach (var command in request.Commands)
            {
                connection.Call(command, Heard);
            }

            // Occasionally give up on a connection early, which leaves the request's outcome unknown.
            var limit = client.Random.Chance(0.01)
                ? client.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(5))
                : _world.Plan.ClientTimeout;
            _world.Queue.At(_world.Now + limit, () =>
            {
                if (attempt == _attempt)
                {
                    connection.Close();
                }
            });
        }

        private void Unanswered(VirtualConnection connection)
        {
            client._owners.Remove(request.Slot);
            if (!request.ChangesNothing && !connection.WasRefused)
            {
                Tell(AnswerKind.Unknown, null);
            }
            else
            {
                TryAgain(null);
            }
        }

        private void Answered(List<RespReply> replies)
        {
            var error = replies.Find(reply => reply.IsError && IsRefusal(reply.Text)) ?? replies.Find(reply => reply.IsError);
            if (error is null)
            {
                client._owners[request.Slot] = _node!;
                Tell(AnswerKind.Done, replies[^1]);
            }
            else if (!IsRefusal(error.Text))
            {
                // A client or server error. The caller decides whether it is acceptable.
                Tell(AnswerKind.Done, error);
            }
            else if (Redirection(error.Text!) is var (node, asking) && _redirections++ < MaxRedirections && _world.Now < until)
            {
                _world.Counts.Add(SimulationCounts.Progress.Redirections);
                if (!asking)
                {
                    client._owners[request.Slot] = node;
                }

                SendTo(node, asking);
            }
            else
            {
                TryAgain(error);
            }
        }

        private void TryAgain(RespReply? error)
        {
            if (_world.Now >= until)
            {
                Tell(AnswerKind.NotDone, error);
                return;
            }

            _redirections = 0;
            _world.Note("retry", client.Index + _world.Nodes.Count, _node?.Index ?? -1, (ulong)_called.Ticks, (request, new ClientAnswer(AnswerKind.NotDone, error, _called, _world.Now, _node?.Node, 0)));
            _world.Queue.At(_world.Now + client.Random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(400)), () =>
            {
                if (client.Random.Chance(0.3))
                {
                    client._owners.Remove(request.Slot);
                }

                Send();
            });
        }

        /// <summary>Parses an error such as <c>MOVED 5 10.0.0.3:7000</c>.</summary>
        private (SimulatedMember Node, bool Asking)? Redirection(string error)
        {
            var words = error.Split(' ');
            return words is ["MOVED" or "ASK", _, var address] && _world.NodeAt(address[..address.LastIndexOf(':')]) is { } node
                ? (node.Members.At(int.Parse(address.Split(':')[^1], CultureInfo.InvariantCulture)), words[0] == "ASK")
                : null;
        }

        private void Tell(AnswerKind kind, RespReply? reply)
        {
            var answer = new ClientAnswer(kind, reply, _called, _world.Now, _node?.Node, _calledWallMs);
            _world.Note("client", client.Index + _world.Nodes.Count, _node?.Index ?? -1, ((ulong)kind << 56) ^ (ulong)_called.Ticks, (request, answer));
            told(answer);
        }
    }

    private Simulation World => world;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"client {index}");
}
