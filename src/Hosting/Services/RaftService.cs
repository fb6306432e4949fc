using System.Net;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Trefoil.Consensus;
using Trefoil.Consensus.Machines;
using Trefoil.Hosting.Peers;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Storage;

namespace Trefoil.Hosting.Services;

/// <summary>Owns the directory, port and driver of Raft, and the requests that wait for it. Thread-safe.</summary>
internal sealed class RaftService(
    ILoggerFactory logs, IHostApplicationLifetime? lifetime = null, HostedMachine? machine = null) : IDisposable
{
    private static readonly TimeSpan HandOverTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HandOverPoll = TimeSpan.FromMilliseconds(10);

    private readonly ILogger _log = logs.CreateLogger(ClusterLog.Category);
    private readonly Lock _lock = new();
    private readonly HashSet<object> _waiting = [];
    private readonly List<MachineInput> _early = []; // requests from before the start
    private readonly Stack<IDisposable> _owned = [];
    private MachineDriver? _driver;
    private volatile string? _ended;

    public Leadership Leadership { get; } = new();

    public MachineStatus Status => _ended is null && _driver is { } driver
        ? driver.Status
        : new(IsLeader: false, 0, 0, 0, _ended ?? "Raft has not started");

    /// <summary>Recovers the state and starts Raft. Returns this process's id and restart counter.</summary>
    /// <exception cref="IOException">The directory or the port cannot be used.</exception>
    public (NodeId Self, uint Boot) Start(ClusterOptions options, PeerSecurity security, Prng random)
    {
        var address = new HostPort(OptionRules.HostOf(options), options.Port + 1);
        var (store, node) = Recover(options, address, random);
        var bind = new IPEndPoint(IPAddress.Parse(options.Bind), address.Port);
        var transport = Own(FrameTransport.Bind(options.Name, security, bind, out var problem)
            ?? throw new IOException($"{PeerProtection.InOwnWords(problem!)}. Change Port or Bind."));
        var driver = Own(new MachineDriver(node, store, transport, address, Perform, security.Warn, Fail));
        lock (_lock)
        {
            _driver = driver;
            _early.ForEach(driver.Post);
            _early.Clear();
        }

        var identity = node.Identity;
        driver.Start();
        return (identity.Node, identity.Boot);

        void Perform(MachineEffect effect, TimeSpan now)
        {
            switch (effect)
            {
                case MachineEffect.Answer answer: End(answer.Token, answer.Outcome); break;
                case MachineEffect.Lease lease: Leadership.Set(lease.Term, lease.Until - now); break;
                case MachineEffect.Note { IsWarning: true } warning: security.Warn(warning.Text); break;
                case MachineEffect.Note note: ClusterLog.Raft(_log, note.Text); break;
            }
        }
    }

    public void Follow(MemberList members)
    {
        lock (_lock)
        {
            _driver?.Follow(members.All);
        }
    }

    /// <summary>Its token must be an <see cref="IRequest"/>.</summary>
    public void Ask(MachineInput.Request request)
    {
        lock (_lock)
        {
            if (_ended is not null)
            {
                ((IRequest)request.Token).End(Outcome.Refused($"{_ended}."));
                return;
            }

            _waiting.Add(request.Token);
            if (_driver is null)
            {
                _early.Add(request);
                return;
            }
        }

        _driver.Post(request);
    }

    /// <summary>A leader lets another voter take over, which saves an election timeout.</summary>
    public async Task HandOverAsync(CancellationToken cancellation)
    {
        var (time, began) = (TimeProvider.System, TimeProvider.System.GetTimestamp());
        _driver?.Post(new MachineInput.StepDown());
        while (Status is { IsLeader: true, Voters: > 1 } && time.GetElapsedTime(began) < HandOverTime
            && !cancellation.IsCancellationRequested)
        {
            await Task.Delay(HandOverPoll, time, CancellationToken.None);
        }
    }

    public void Dispose()
    {
        lock (_owned)
        {
            while (_owned.TryPop(out var part))
            {
                part.Dispose();
            }
        }

        EndAll("The host has stopped");
    }

    private (MachineStore Store, MachineNode Node) Recover(ClusterOptions options, HostPort address, Prng random)
    {
        var hosted = machine ?? new(null);
        hosted.Rejected = error => ClusterLog.Rejected(_log, error);
        var config = new MachineConfig
        {
            Raft = RaftConfig.WithElectionTimeout(options.ElectionTimeout),
            Voters = options.Voters,
            MayFound = options.Bootstrap,
            RequestTimeout = options.RequestTimeout,
            ReplaceAfter = options.ReplaceAfter,
        };
        try
        {
            var directory = TypedPath.Expand(options.DataDir);
            Own(DirectoryLock.TryAcquire(directory, out var refusal) ?? throw new IOException(refusal));
            var (store, identity, restore) = MachineStore.Open(new FileDisk(directory), options.Name, random);
            return (Own(store), new(config, identity, restore, address, hosted, random));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or UnknownFormat)
        {
            throw new IOException($"DataDir '{options.DataDir}' cannot be used. {error.Message}", error);
        }
    }

    private T Own<T>(T part)
        where T : IDisposable
    {
        _owned.Push(part);
        return part;
    }

    private void End(object token, Outcome outcome)
    {
        lock (_lock)
        {
            _waiting.Remove(token);
        }

        ((IRequest)token).End(outcome);
    }

    private void Fail(Exception error)
    {
        ClusterLog.Fatal(_log, error);
        EndAll($"Raft has failed: {error.Message.TrimEnd('.')}");
        Environment.ExitCode = 1;
        _ = Task.Run(() => lifetime?.StopApplication());
    }

    private void EndAll(string reason)
    {
        Leadership.Set(0, TimeSpan.Zero);
        lock (_lock)
        {
            _ended ??= reason;
            foreach (var request in _waiting.Cast<IRequest>())
            {
                request.End(Outcome.Unknown($"{_ended}. A proposal may still be applied."));
            }

            _waiting.Clear();
        }
    }
}
