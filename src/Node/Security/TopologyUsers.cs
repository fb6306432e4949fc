using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.Node.Security;

/// <summary>Keeps a node's users equal to those in the topology, and proposes changes to them.</summary>
internal sealed class TopologyUsers
{
    public const string NotJoined = "This node has not joined its cluster yet. Try again in a moment";

    private const int Attempts = 20;

    private readonly Lock _gate = new();
    private readonly AccessControl _access;
    private readonly IClusterSource _cluster;
    private Topology _applied = Topology.Empty;

    private TopologyUsers(AccessControl access, IClusterSource cluster) => (_access, _cluster) = (access, cluster);

    /// <param name="access">The node's users.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="stored">The newest topology on disk, which may be ahead of the cluster's at start.</param>
    public static TopologyUsers Attach(AccessControl access, IClusterSource cluster, Topology stored)
    {
        var users = new TopologyUsers(access, cluster);
        users.Apply(stored);
        cluster.TopologyChanged += users.Refresh;
        users.Refresh();
        return users;
    }

    /// <summary>Rules that cannot be read disable the user. Leaving it out would open the default user.</summary>
    private static User Read(string name, string value) =>
        UserRules.Apply(new(name), UserSettings.RulesOf(value).Split(' '), out _) ?? new(name);

    /// <summary>Reads the topology under the lock, because versions do not order those of different clusters.</summary>
    private void Refresh()
    {
        lock (_gate)
        {
            Apply(_cluster.Topology);
        }
    }

    private void Apply(Topology topology)
    {
        if (topology.ClusterId == _applied.ClusterId && topology.Version <= _applied.Version)
        {
            return;
        }

        var users = topology.Settings.Where(UserSettings.IsUser).ToList();
        if (!users.SequenceEqual(_applied.Settings.Where(UserSettings.IsUser)))
        {
            _access.SetStored([.. users.Select(user => Read(user.Key[UserSettings.Prefix.Length..], user.Value))]);
        }

        _applied = topology;
    }

    /// <inheritdoc cref="IUserStore.WriteAsync"/>
    public async Task<string?> WriteAsync(string name, UserEdit edit, CancellationToken cancellation)
    {
        var key = UserSettings.Prefix + name;
        for (var attempt = 1; ; attempt++)
        {
            var topology = _cluster.Topology;
            var old = topology.SettingOf(key);
            var (user, problem) = edit(old is null ? null : Read(name, old));
            var value = user is null ? "" : UserSettings.ValueOf(old, UserRules.Write(user));
            var mayBeOutdated = problem is not null && topology.Machines.Count > 1 && Obstacle(topology, "") is null;
            if (mayBeOutdated && !await CatchUpAsync(cancellation))
            {
                return AccessControl.NoMajority;
            }

            if (_cluster.Topology.SettingOf(key) != old && attempt < Attempts)
            {
                continue;
            }

            if ((problem ?? Obstacle(topology, value)) is { } refusal)
            {
                return refusal;
            }

            var result = await _cluster.ProposeAsync(id => new TopologyCommand.SetSetting(id, key, value), cancellation);
            Refresh();
            if (result is not CommandResult.Refused { Error: UserSettings.Conflict } || attempt == Attempts)
            {
                return result switch
                {
                    CommandResult.Done => null,
                    CommandResult.Refused refused => refused.Error[(refused.Error.IndexOf(' ', StringComparison.Ordinal) + 1)..],
                    _ => "The cluster did not confirm the change in time, and may still apply it",
                };
            }

            await _cluster.ShowsAsync(topology.Version + 1, cancellation);
        }
    }

    /// <summary>Commits a command without effect. Only then can this node say that a user or token does not exist.</summary>
    private async Task<bool> CatchUpAsync(CancellationToken cancellation) => await _cluster.ProposeAsync(
        id => new TopologyCommand.SetSetting(id, UserSettings.Prefix, ""), cancellation) is CommandResult.Done;

    private string? Obstacle(Topology topology, string value) =>
        !_cluster.AcceptsWrites ? NotJoined
        : ClusterRole.Of(topology).WriteRefusal is { } role ? $"Users cannot be changed here, {role}"
        : Encoding.UTF8.GetByteCount(value) > TopologyCodec.MaxValueBytes
            ? $"A user's rules, passwords and tokens must fit in {TopologyCodec.MaxValueBytes} bytes"
        : null;
}
