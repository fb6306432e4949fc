using System.Net;
using Trefoil.Client;
using Trefoil.Http;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>One client connection, which sees the whole cluster as a single server.</summary>
/// <remarks>Its flow reads and posts commands, and the readers of the node connections write the replies. A command
/// that cannot use a shared connection (<see cref="RoutingPolicy.Waiting"/>, WATCH, SUBSCRIBE) or that needs several
/// nodes runs alone: after all earlier commands are answered and before any later one. For a standalone cluster the
/// session only checks the login and then hands the connection to a <see cref="RelayedClient"/>.</remarks>
internal sealed partial class Session : IDisposable
{
    /// <summary>Time for a blocking command that need not wait to finish after the client's input ends.</summary>
    private static readonly TimeSpan BlockingGrace = TimeSpan.FromMilliseconds(250);

    private readonly KeyProxy _proxy;
    private readonly SecureSocket _socket;
    private readonly ReplyQueue _replies;
    private readonly QueryBuffer _query = new();
    private readonly CommandParser _parser = new();
    private readonly List<(int Position, KeySpecification Specification)> _keys = [];
    private readonly RespWriter _own = new(); // a reply of the gateway's, or a command it has put together
    private readonly Transaction _transaction = new();
    private Routes _routes;
    private Subscription? _subscription;
    private ShardSubscriptions? _shards;
    private volatile RelayedClient? _relayed;
    private volatile SessionTracking? _tracking;
    private bool _isUntracked; // the command at hand has keys that its node is not to track
    private byte[]? _hello; // a HELLO whose credentials were checked, for the primary to answer
    private bool _isStandalone; // when the commands at hand arrived
    private Task<int>? _receiving;
    private Func<CancellationToken, Task<byte[]>>? _alone;
    private bool _mayBlock; // what runs alone is BLPOP or its like
    private bool _inputEnded;
    private int _taken; // bytes of the command being looked at
    private long _commands;

    public Session(KeyProxy proxy, SecureSocket socket, int id)
    {
        (_proxy, _socket, Id) = (proxy, socket, id);
        Login = proxy.Logins.Anonymous;
        _routes = new Routes(Login.Cluster(2));
        _replies = new ReplyQueue(
            socket, proxy.Output,
            request => _routes.Cluster.ForwardAsync(request.Slot, CommandOf(request), CancellationToken.None));
    }

    private enum Step
    {
        /// <summary>The command has been handled.</summary>
        Next,

        /// <summary>Process the command again once all earlier ones are answered.</summary>
        Settle,

        /// <summary>Run <see cref="_alone"/> once all earlier commands are answered.</summary>
        Alone,

        /// <summary>This command and all later bytes go to the primary of a standalone cluster.</summary>
        Pass,

        /// <summary>The command has not arrived in full.</summary>
        Hungry,

        /// <summary>The client quit or sent invalid RESP.</summary>
        Close,
    }

    /// <summary>Small, positive and never reused.</summary>
    public int Id { get; }

    /// <summary>The login whose node connections carry this client's commands.</summary>
    public NodeLogin Login { get; private set; }

    /// <summary>Routes keyless commands, so that all of one client's go to the same node.</summary>
    private int HomeSlot => Id % HashSlot.Count;

    /// <summary>Work that a client began before the mode was known finishes on its original route.</summary>
    private bool IsForPrimary => _isStandalone && !_transaction.IsOpen && !HasNodeState;

    public async Task RunAsync(CancellationToken stop)
    {
        const int MostRounds = 64;
        var rounds = 0;
        _address = (_socket.RemoteEndPoint as IPEndPoint)?.Address;
        await _proxy.Logins.FirstCheck.WaitAsync(stop);
        await _proxy.ModeKnownAsync().WaitAsync(stop);
        while (!_replies.IsClosed)
        {
            var step = Work();
            _routes.Flush();
            _replies.Flush();
            if (step == Step.Hungry)
            {
                if (++rounds % MostRounds == 0)
                {
                    await Task.Yield(); // A client that never pauses must not keep the thread from the others' sockets.
                }

                if (_inputEnded)
                {
                    await _replies.SettledAsync();
                    return;
                }

                await ReceiveAsync();
            }
            else
            {
                await SettleAsync();
                if (step == Step.Pass && !_replies.IsClosed)
                {
                    await PassAsync();
                    return;
                }

                if (_replies.IsClosed || step == Step.Close || (step == Step.Alone && !await RunAloneAsync(stop)))
                {
                    return;
                }
            }
        }
    }

    /// <summary>Why it is closed for its buffered commands or output; null if it is not.</summary>
    public string? Overflow =>
        _query.Length > _proxy.Output.BufferLimit ? _proxy.Output.BufferOverflow : _replies.Overflow;

    public void Close()
    {
        _replies.Close();
        _relayed?.Close();
    }

    /// <summary>Called every second on another thread. Drops failed nodes whose connections stayed open.</summary>
    public void Follow(SeenCluster seen, bool hasChanged, bool haveSlotsMoved)
    {
        Volatile.Read(ref _subscription)?.Events.Tend();
        if (_tracking?.Links is { } links)
        {
            if (haveSlotsMoved)
            {
                links.Flush();
            }

            links.Tend();
        }

        FollowPrimary(seen);
        if (hasChanged)
        {
            Volatile.Read(ref _shards)?.Probe();
        }
    }

    public void FollowPrimary(SeenCluster seen) => _relayed?.Follow(seen);

    public void Dispose()
    {
        _replies.Dispose();
        _subscription?.Dispose();
        _shards?.Dispose();
        _tracking?.Dispose();
        _transaction.Dispose();
        _query.Dispose();
        _own.Dispose();
        _proxy.Logins.Release(Login);
        _proxy.Count(_commands);
    }

    /// <summary>Processes the received commands until it has to wait.</summary>
    private Step Work()
    {
        if (_hello is not null)
        {
            return Step.Pass;
        }

        _isStandalone = _proxy.Seen.IsStandalone;
        _parser.Unauthenticated = Rights is null;
        if (_replies.IsIdle)
        {
            _routes.Renew();
        }

        while (true)
        {
            if (_taken == 0)
            {
                switch (_parser.Read(_query.Rest, out _taken))
                {
                    case ParseStatus.Incomplete:
                        return Step.Hungry;
                    case ParseStatus.Nothing:
                        Done();
                        continue;
                    case ParseStatus.Error:
                        _own.Error(_parser.Error);
                        Respond();
                        return Step.Close;
                }
            }

            var step = Look();
            if (step is Step.Settle or Step.Alone or Step.Pass)
            {
                return step;
            }

            Done();
            _tracking?.EndCommand(_transaction.IsOpen);
            if (step == Step.Close)
            {
                return step;
            }
        }
    }

    private void Done()
    {
        _query.Take(_taken);
        _taken = 0;
        _commands++;
        _parser.Trim();
    }

    private CommandArguments Words => _parser.Line is { } line
        ? new CommandArguments(line, _parser.Ranges.AsSpan(0, _parser.Count))
        : new CommandArguments(_query.Rest, _parser.Ranges.AsSpan(0, _parser.Count));

    private Step Look()
    {
        if (!_replies.HasRoom)
        {
            return Step.Settle;
        }

        var words = Words;
        var spec = _proxy.Policies.Find(words);
        if (spec is null && HttpLine.Begins(words[0]))
        {
            HttpLine.Report(_proxy.Logins.Audit, _address);
            return Step.Close;
        }

        _tracking?.BeginCommand(words[0]);
        if (IsForPrimary && Rights is not null && spec?.Name is not ("auth" or "hello"))
        {
            return Step.Pass;
        }

        if (Rights is not { IsUnrestricted: true } && spec?.Name is not ("auth" or "hello" or "quit" or "reset")
            && Refusal(spec, words) is { } refusal)
        {
            return Refuse(spec, refusal);
        }

        var policy = spec is null ? RoutingPolicy.Anywhere : _proxy.Policies.Of(spec, words);
        _mayBlock = policy == RoutingPolicy.Waiting;
        _isUntracked = _tracking is { TracksReads: false, Options.Broadcasts: false }
            && policy is RoutingPolicy.ByKey or RoutingPolicy.ByEachKey or RoutingPolicy.Script;
        if (IsListeningOnly && policy is not (RoutingPolicy.Subscription or RoutingPolicy.ShardSubscription)
            && spec?.Name is not ("quit" or "reset" or "hello"))
        {
            return WhileListening(spec, words);
        }

        if (_transaction.IsOpen && policy != RoutingPolicy.Transaction && spec?.Name is not ("quit" or "reset"))
        {
            return Enqueue(spec, policy, words);
        }

        var connects = _mayBlock || (policy == RoutingPolicy.Subscription && _subscription is null)
            || spec?.Name == "ssubscribe" || (spec?.Name == "watch" && !_transaction.IsWatching)
            || (spec?.Name == "client|tracking" && _tracking is null);
        if (connects && !Descriptors.MayConnect())
        {
            return Error($"ERR the gateway is out of file descriptors, and '{spec!.Name}' needs a connection of its "
                + "own. Retry, or raise the gateway's limit of open files");
        }

        return policy switch
        {
            RoutingPolicy.Here => AnswerHere(spec!, words),
            RoutingPolicy.ByKey or RoutingPolicy.ByEachKey or RoutingPolicy.Waiting or RoutingPolicy.Script =>
                ByKey(spec!, policy, words),
            RoutingPolicy.Anywhere => Forward(HomeSlot, spec is { Name: not "publish" }, words),
            RoutingPolicy.Everywhere => Alone(Copy(words), (command, cancellation) => new AllPrimaries(_routes.Cluster, _proxy.Draw()).AskAsync(spec!, command, cancellation)),
            RoutingPolicy.EveryNode => Alone(Copy(words), (command, cancellation) =>
                SubscriberCounts.AskAsync(
                    Login.Cluster(_own.Protocol), _proxy.Seen, spec!.Name, command, cancellation)),
            RoutingPolicy.Transaction => Transact(spec!, words),
            RoutingPolicy.Subscription => Listen(words),
            RoutingPolicy.ShardSubscription => ListenToShards(spec!, words),
            _ => Error($"ERR '{spec!.Name.Replace('|', ' ')}' is not available through a gateway: connect to a node"),
        };
    }

    private Step ByKey(CommandSpec spec, RoutingPolicy policy, CommandArguments words)
    {
        if (!TryFindSlot(spec, words, out var slot))
        {
            return policy == RoutingPolicy.ByEachKey ? Divide(spec, words) : Error(CrossSlot(spec));
        }

        if (policy == RoutingPolicy.Waiting && spec.Has(CommandFlags.ReadOnly)
            && _tracking is { TracksReads: true } tracking)
        {
            var arguments = Copy(words).Arguments;
            tracking.Awaited = [.. _keys.Select(key => arguments[key.Position].ToArray())];
        }

        return policy == RoutingPolicy.Waiting
            ? Alone(Copy(words), (command, cancellation) => _routes.Cluster.ForwardAloneAsync(slot, command, cancellation))
            : policy == RoutingPolicy.Script ? Forward(slot, isRead: false, words, isScript: true)
            : Forward(slot, spec.Has(CommandFlags.ReadOnly), words);
    }

    /// <summary>Finds the slot of the command's keys; false if they span several. Without keys, or with malformed
    /// arguments, it picks the home slot, whose node reports any error.</summary>
    private bool TryFindSlot(CommandSpec spec, CommandArguments words, out int slot)
    {
        _keys.Clear();
        slot = HomeSlot;
        if (!KeyExtractor.TryFind(spec, words, 0, _keys) || _keys.Count == 0)
        {
            return true;
        }

        slot = HashSlot.Of(words[_keys[0].Position]);
        for (var i = 1; i < _keys.Count; i++)
        {
            if (HashSlot.Of(words[_keys[i].Position]) != slot)
            {
                return false;
            }
        }

        return true;
    }

    private static string CrossSlot(CommandSpec spec) =>
        $"CROSSSLOT Keys in request don't hash to the same slot: '{spec.Name}' needs them on one node; give them a common {{tag}}";

    /// <summary>Schedules <paramref name="work"/> to run once this client has nothing else in flight.</summary>
    private Step Alone(RespCommand command, Func<RespCommand, CancellationToken, Task<byte[]>> work)
    {
        _alone = cancellation => work(command, cancellation);
        return Step.Alone;
    }

    /// <summary>Waits until all commands are answered and the replies are sent.</summary>
    /// <remarks>A client that is not reading may be blocked in a write, so its input is read meanwhile.</remarks>
    private async Task SettleAsync()
    {
        var settled = _replies.SettledAsync();
        while (!settled.IsCompleted && !_inputEnded
            && await Task.WhenAny(settled, _replies.StalledAsync()) != settled
            && await Task.WhenAny(settled, Receiving()) != settled)
        {
            await ReceiveAsync();
        }

        await settled;
    }

    /// <summary>Runs an exclusive command. False if it blocks and its client may be gone: it must not pop.</summary>
    private async Task<bool> RunAloneAsync(CancellationToken stop)
    {
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(stop);

        // Invalidations wait for the reply, unless the command may block indefinitely.
        var reserved = _tracking is null || _mayBlock ? null : _replies.Reserve();
        var (began, work) = (_proxy.Time.GetTimestamp(), _alone!(gone.Token));
        Done();
        while (_mayBlock && !_inputEnded && await Task.WhenAny(work, Receiving()) != work)
        {
            await ReceiveAsync();
        }

        if (_mayBlock && _inputEnded)
        {
            var left = BlockingGrace - _proxy.Time.GetElapsedTime(began);
            await Task.WhenAny(work, Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero, _proxy.Time, gone.Token));
            if (!work.IsCompleted)
            {
                await gone.CancelAsync();
                await work.ContinueWith(_ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
                return false;
            }
        }

        if (reserved is null)
        {
            _replies.Add(await work);
        }
        else
        {
            _replies.Fill(reserved, await work);
        }

        _tracking?.EndCommand(_transaction.IsOpen);
        return true;
    }

    /// <summary>Relays the client to the primary until either ends the connection.</summary>
    private async Task PassAsync()
    {
        var session = new KeyValue.Relay.Session(
            Login.Credentials, _own.Protocol, Database: 0, _name, Library: "", Version: "", NoEvict: false,
            NoTouch: false, HearsHints: false);
        using var relayed = _relayed = new RelayedClient(_proxy, _socket, Evict);
        Use(_proxy.Logins.Anonymous); // From here on the primary knows who the client is, and revokes its login.
        var first = _hello;
        var failure = await relayed.RunAsync(session.ToReplay(), async () =>
        {
            if (Interlocked.Exchange(ref first, null) is { } hello)
            {
                return hello;
            }

            if (_query.Length == 0 && !_inputEnded)
            {
                await ReceiveAsync();
            }

            var bytes = _query.Block.Bytes.AsMemory(_query.Start, _query.Length);
            _query.Take(bytes.Length);
            return bytes;
        });
        if (failure is not null)
        {
            // No later command may run: this one may have been a SELECT.
            Error(failure);
            _replies.Flush();
            await SettleAsync();
        }
    }

    private void Evict()
    {
        _replies.Evict();
        Close();
    }

    private Task<int> Receiving() =>
        _receiving ??= _socket.ReceiveAsync(_query.Room(_parser.Needed)).AsTask();

    private async ValueTask ReceiveAsync()
    {
        int count;
        if (_receiving is { } receiving)
        {
            _receiving = null;
            count = await receiving;
        }
        else
        {
            count = await _socket.ReceiveAsync(_query.Room(_parser.Needed));
        }

        _query.Added(count);
        _inputEnded = count == 0 || Overflow is not null;
        if (Overflow is not null)
        {
            Close();
        }
    }

    private Step Error(string text)
    {
        _own.Error(text);
        return Respond();
    }

    /// <summary>Queues the contents of <see cref="_own"/> as the reply.</summary>
    private Step Respond()
    {
        _replies.Add(_own.Written);
        _own.Drain(_own.Length);
        return Step.Next;
    }

    private static RespCommand Copy(CommandArguments words)
    {
        var copy = new ReadOnlyMemory<byte>[words.Count];
        for (var i = 0; i < copy.Length; i++)
        {
            copy[i] = words[i].ToArray();
        }

        return new RespCommand(copy);
    }

    private static RespCommand CommandOf(Request request)
    {
        var parser = new CommandParser();
        parser.Read(request.Text.Span, out _);
        var words = new ReadOnlyMemory<byte>[parser.Count];
        for (var i = 0; i < words.Length; i++)
        {
            words[i] = request.Text.Slice(parser.Ranges[i].Start, parser.Ranges[i].Length);
        }

        return new RespCommand(words) { IsRepeatable = request.IsRead, IsScript = request.IsScript };
    }
}
