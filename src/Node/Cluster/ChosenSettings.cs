using System.Collections.Concurrent;
using Trefoil.Consensus;
using Trefoil.Node.Configuration;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Cluster;

/// <summary>Tells which of a cluster's replication settings an operator has chosen, as far as this node knows.</summary>
/// <remarks>The topology stores a founder's default just as it stores a choice. A value is chosen if this node is
/// configured with it, or if it was set again after the founding. <c>cluster upgrade</c> replaces the others.</remarks>
internal sealed class ChosenSettings
{
    private readonly Setting[] _configured;
    private readonly ConcurrentDictionary<string, bool> _setAgain = [];
    private volatile Topology _topology;

    public ChosenSettings(NodeConfig config, Topology stored, RaftRecovery? log)
    {
        _configured = Of(config);
        _topology = stored;

        var (snapshot, machine) = (log?.Snapshot, new TopologyMachine());
        var stated = snapshot is not null && machine.TryRestore(snapshot.Data.Span)
            ? machine.Topology.Settings.Select(setting => setting.Key).ToHashSet()
            : [];
        foreach (var entry in log?.Entries.Where(entry => entry.Index > (snapshot?.Index ?? 0)) ?? [])
        {
            if (KeySetBy(entry) is { } key && !stated.Add(key))
            {
                _setAgain[key] = true;
            }
        }
    }

    /// <summary>Any thread.</summary>
    public IEnumerable<string> Keys => _configured
        .Where(own => _setAgain.ContainsKey(own.Key) || _topology.SettingOf(own.Key) == own.Value)
        .Select(own => own.Key);

    /// <summary>The settings in question, with the values that this node would found a cluster with.</summary>
    public static Setting[] Of(NodeConfig config) =>
        [new(ShardRules.ModeSetting, config.ReplicationMode), new(PortableSettings.AckKey, config.ReplicationAck)];

    /// <summary>Takes each new topology, on the control thread.</summary>
    public void Observe(Topology topology)
    {
        var before = _topology;
        _topology = topology;
        if (before.ClusterId != topology.ClusterId)
        {
            _setAgain.Clear();
            return;
        }

        foreach (var (key, _) in _configured)
        {
            var hasChanged = before.SettingOf(key) is { } old && topology.SettingOf(key) != old;
            if (hasChanged && topology.Version > before.Version)
            {
                _setAgain[key] = true;
            }
        }
    }

    private static string? KeySetBy(StoredEntry entry) =>
        entry.Kind == (byte)EntryKind.Command && TopologyCommandCodec.TryDecode(entry.Data.Span, out var command)
            ? (command as TopologyCommand.SetSetting)?.Key
            : null;
}
