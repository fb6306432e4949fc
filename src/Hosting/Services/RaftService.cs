using System.Net;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Trefoil.Consensus;
using Trefoil.Consensus.Machines;
using Trefoil.Hosting.Peers;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Storage.Files;

namespace Trefoil.Hosting.Services;

/// <summary>Owns the directory, port and driver of Raft, and the requests that wait for it. Thread-safe.</summary>
internal sealed class RaftService(
    ILoggerFactory logs, IHostApplicationLifetime? lifetime = null, HostedMachine? machine = null) : IDisposable
{
    /// <summary>For the vote and the leadership, after a leader service has used up the timeout.</summary>
    private static readonly TimeSpan HandOverGrace = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan HandOverPoll = TimeSpan.FromMilliseconds(10);

    private readonly ILogger _log = logs.CreateLogger(ClusterLog.Category);
    private readonly Lock _lock = new();
    private readonly HostedMachine _hosted = machine ?? new(null);
    private readonly Stack<IDisposable> _owned = [];
    private volatile MachineDriver? _driver;
    private TimeSpan _handOverTime;
    private long _stopBegan;

    public OpenRequests Requests { get; } = new();

    public Leadership Leadership { get; } = new();

    public MachineStatus Status => Requests.Ended is null && _driver is { } driver
        ? driver.Status
        : new(IsLeader: false, 0, 0, 0, Requests.Ended ?? "Raft has not started", MayStop: true);

    /// <summary>Recovers the state and starts Raft. Returns this process's id and restart counter.</summary>
    /// <exception cref="IOException">The directory or the port cannot be used.</exception>
    public (NodeId Self, uint Boot) Start(ClusterOptions options, PeerSecurity security, Prng random)
    {
        var address = new HostPort(OptionRules.HostOf(options), options.Port + 1);
        var (store, node) = Recover(options, address, random);
        var bind = new IPEndPoint(IPAddress.Parse(options.Bind), address.Port);
        var transport = Own(FrameTransport.Bind(options.Name, security, bind, out var problem)
            ?? throw new IOException($"{PeerProtection.InOwnWords(problem!)}. Change Port or Bind."));
        var driver = Own(new MachineDriver(node, _hosted, store, transport, address, Perform, security.Warn, Fail));
        (_driver, _handOverTime) = (driver, options.HandOverTimeout + HandOverGrace);
        Requests.Start(driver, options.RequestTimeout);
        var identity = node.Identity;
        driver.Start();
        return (identity.Node, identity.Boot);

        void Perform(MachineEffect effect, TimeSpan now)
        {
            switch (effect)
            {
                case MachineEffect.Answer answer: Requests.End(answer.Token, answer.Outcome); break;
                case MachineEffect.Lend loan: Lend(loan); break;
                case MachineEffect.EndJobs end: Resign(end.Serial); break;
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

    /// <summary>Begins to hand over the leader services, the leadership and the vote.</summary>
    public void StepDown()
    {
        Interlocked.CompareExchange(ref _stopBegan, TimeProvider.System.GetTimestamp(), 0);
        _driver?.Post(new MachineInput.StepDown());
    }

    public async Task HandOverAsync(CancellationToken cancellation)
    {
        StepDown();
        while (!Status.MayStop)
        {
            if (TimeProvider.System.GetElapsedTime(_stopBegan) >= _handOverTime || cancellation.IsCancellationRequested)
            {
                ClusterLog.Warning(_log, "stopping before the hand-over has ended. Keep this process's directory "
                    + "until another has become a voter");
                return;
            }

            await Task.Delay(HandOverPoll, TimeProvider.System, CancellationToken.None);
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
        _hosted.Rejected = error => ClusterLog.Rejected(_log, error);
        var config = new MachineConfig
        {
            Raft = RaftConfig.WithElectionTimeout(options.ElectionTimeout) with
            {
                // Small messages, so that catching up leaves no large objects for a full garbage collection.
                MaxMessageBytes = 40 << 10,
                MaxInflightBytes = 2 << 20,
                SnapshotChunkBytes = SnapshotData.BlockBytes,
                SnapshotWindow = 16,
            },
            Version = options.Version,
            Build = _hosted.Build,
            HandOverTimeout = options.HandOverTimeout,
            Voters = options.Voters,
            MayFound = options.Bootstrap,
            RequestTimeout = options.RequestTimeout,
            ReplaceAfter = options.ReplaceAfter,
        };
        try
        {
            var directory = TypedPath.Expand(options.DataDir);
            Own(DirectoryLock.TryAcquire(directory, out var refusal) ?? throw new IOException(refusal));
            var (store, start) = MachineStore.Open(new FileDisk(directory), options.Name, random);
            return (Own(store), new(config, start, address, random));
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

    private void Resign(long serial) => Leadership.Resign(() => _driver!.Post(new MachineInput.JobsEnded(serial)));

    private void Lend(MachineEffect.Lend loan)
    {
        if (!((Request<Snapshot>)loan.Token).TrySetResult(loan.Snapshot))
        {
            loan.Snapshot.File!.Dispose();
        }

        Requests.End(loan.Token, Outcome.Done([]));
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
        Requests.EndAll(reason);
        _hosted.Watches.WakeAll();
    }
}
