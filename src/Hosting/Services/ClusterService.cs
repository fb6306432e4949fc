using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Trefoil.Consensus.Membership;
using Trefoil.Hosting.Gossip;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Hosting.Services;

/// <summary>Starts and stops gossip, and Raft if it was added.</summary>
internal sealed class ClusterService(
    IOptionsMonitor<ClusterOptions> monitor, MemberList members, ClusterMetrics metrics, ILoggerFactory logs,
    RaftService? raft = null) : IHostedService, IDisposable
{
    /// <summary>Clusters differ by name. This id only keeps them apart from Trefoil's own nodes.</summary>
    private static readonly ClusterId GossipId = new(0x746F6F6C6B6974, 1);

    private static readonly TimeSpan SeedInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LeaveTime = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = logs.CreateLogger(ClusterLog.Category);
    private readonly CancellationTokenSource _stop = new();
    private volatile SwimDriver? _swim;
    private IDisposable? _tagChanges;
    private NodeId _self;

    /// <summary>A failed start holds no port or directory.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            Start();
            return Task.CompletedTask;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await (raft?.HandOverAsync(cancellationToken) ?? Task.CompletedTask);
        if (Interlocked.Exchange(ref _swim, null) is { } swim)
        {
            await Task.Run(() => swim.Stop(LeaveTime), CancellationToken.None);
        }

        Dispose();
    }

    public void Dispose()
    {
        _stop.Cancel();
        _tagChanges?.Dispose();
        Interlocked.Exchange(ref _swim, null)?.Dispose();
        members.Publish(() => [], _self, isLast: true);
        raft?.Dispose();
    }

    private void Start()
    {
        var (options, time) = (monitor.CurrentValue, TimeProvider.System);
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))));
        var security = PeerProtection.Load(options, _log, time);
        var address = new HostPort(OptionRules.HostOf(options), options.Port);
        (_self, var boot) = raft?.Start(options, security, random.Fork()) ?? (NodeId.Draw(random), 1);
        var binding = SwimSockets.Bind(IPAddress.Parse(options.Bind), options.Port);
        if (binding is not SwimBinding.Bound { Sockets: var sockets })
        {
            throw new IOException($"{((SwimBinding.Refused)binding).Message}. Change Port or Bind.");
        }

        var timing = SwimConfig.Lan with
        {
            ProbeInterval = options.ProbeInterval,
            ProbeTimeout = options.ProbeInterval / 2,
        };
        var core = new Swim(timing, _self, address, options.Name, GossipId, boot, random.Fork());
        core.SetMetadata(MemberMetadata.Encode(options.Tags, raft is not null));
        _swim = SwimDriver.Start(core, sockets, new() { Security = security }, news => Notice(news, security), time);
        Publish();
        metrics.Observe(members, raft);
        _tagChanges = monitor.OnChange(changed => SetTags(MemberMetadata.Encode(changed.Tags, raft is not null)));
        _ = FollowSeedsAsync([.. OptionRules.SeedsOf(options).OfType<HostPort>()], sockets.LocalEndPoint, security);
        ClusterLog.Started(_log, _self, options.Name, address);
    }

    private void SetTags(byte[] metadata) => _swim?.Post(swim =>
    {
        swim.SetMetadata(metadata);
        members.Publish(() => swim.Members, _self);
    });

    private void Publish()
    {
        if (_swim is { } swim)
        {
            members.Publish(() => swim.Snapshot.Members, _self);
            raft?.Follow(members);
        }
    }

    private void Notice(SwimEvent news, PeerSecurity security)
    {
        var (member, change) = news switch
        {
            SwimEvent.Joined joined => (joined.Member, "joined"),
            SwimEvent.Failed failed => (failed.Member, "failed"),
            SwimEvent.Left left => (left.Member, "left"),
            _ => (null, ""),
        };
        if (member is not null)
        {
            ClusterLog.Member(_log, member.Id, member.Address, change);
        }
        else if (news is SwimEvent.ForeignCluster other)
        {
            security.Warn($"{other.From} is in the cluster '{other.Name}'. Correct Seeds or Name");
        }

        Publish();
    }

    /// <summary>A name may stand for many processes, which come and go.</summary>
    private async Task FollowSeedsAsync(List<HostPort> seeds, IPEndPoint local, PeerSecurity security)
    {
        var stop = _stop.Token;
        do
        {
            var found = (await Task.WhenAll(seeds.Select(ResolveAsync))).SelectMany(each => each).ToList();
            _swim?.Post(swim => swim.SetSeeds(found));
            await Task.Delay(SeedInterval, TimeProvider.System, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!stop.IsCancellationRequested && seeds.Exists(seed => !IPAddress.TryParse(seed.Host, out _)));

        async Task<IEnumerable<HostPort>> ResolveAsync(HostPort seed)
        {
            try
            {
                var addresses = await Dns.GetHostAddressesAsync(seed.Host, local.AddressFamily, stop);
                return addresses.Select(address => seed with { Host = address.ToString() });
            }
            catch (Exception error) when (error is SocketException or ArgumentException or OperationCanceledException)
            {
                if (!stop.IsCancellationRequested)
                {
                    security.Warn($"the seed {seed.Host} cannot be resolved: {error.Message}");
                }

                return [];
            }
        }
    }
}
