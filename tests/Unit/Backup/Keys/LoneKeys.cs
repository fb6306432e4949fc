using System.Text;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Engine.Values;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Backup.Keys;

/// <summary>One node without replicas, with its backup calls.</summary>
internal sealed class LoneKeys : IDisposable
{
    private readonly MemoryDisk _disk = new();
    private readonly bool _appendOnly;
    private readonly bool _isStandalone;
    private readonly int _level;
    private ulong _epoch;

    public LoneKeys(bool appendOnly = true, bool standalone = false, int level = FeatureLevel.Newest)
    {
        (_appendOnly, _isStandalone, _level) = (appendOnly, standalone, level);
        Node = Start();
        Link = new KeyLink(Node);
    }

    public FakeClock Clock { get; } = new();

    public Copy Node { get; private set; }

    public KeyLink Link { get; }

    /// <summary>Setting it changes the topology, and it outlasts a restart.</summary>
    public ClusterRole Role
    {
        get;
        set
        {
            field = value;
            Assume(Node);
        }
    } = ClusterRole.Initial;

    /// <summary>What a new node holds after a restore, whose digest is checked.</summary>
    public static async Task<string> RestoredAsync(StoredKeys backup, long? untilMs = null)
    {
        using var target = new LoneKeys();
        await target.RestoreAsync(backup, untilMs);
        return target.Node.Contents();
    }

    public async Task RestoreAsync(StoredKeys backup, long? untilMs = null)
    {
        (backup.UntilMs, backup.HorizonMs) = (untilMs, Node.Server.NowMs + 1);
        var expected = await Link.Model.RestoreAsync(backup, TestContext.Current.CancellationToken);
        Assert.Equal(expected, await Link.Model.DigestAsync(backup.HorizonMs, TestContext.Current.CancellationToken));
        Assert.Equal(Node.Keys.Count, expected.Items);
    }

    /// <summary>Starts the archive and takes a backup.</summary>
    public async Task<StoredKeys> BackUpAsync()
    {
        var backup = new StoredKeys();
        await backup.ArchiveAsync(Link.Model);
        await Link.Model.ExportAsync(backup, TestContext.Current.CancellationToken);
        return backup;
    }

    /// <summary>Runs a command ten milliseconds later, and returns that time.</summary>
    public long Do(params string[] words)
    {
        Clock.Advance(TimeSpan.FromMilliseconds(10));
        Assert.DoesNotMatch("^-", Node.Session.Call(words));
        Node.Server.Member.CommitLog();
        return Node.Server.NowMs;
    }

    /// <summary>The keys of each database as clients see them, and the function libraries.</summary>
    public string Everything()
    {
        var lines = Node.Libraries();
        for (var database = 0; database < Tables.Databases; database++)
        {
            Node.Keys.VisitAll(
                long.MinValue,
                entry =>
                    lines.Add($"{database} {Encoding.Latin1.GetString(entry.Key)} {ValueText.Of(entry)}"), database);
        }

        return string.Join('\n', lines.Order(StringComparer.Ordinal));
    }

    public void Restart()
    {
        Node.Dispose();
        Clock.Advance(TimeSpan.FromSeconds(1));
        Link.Serve(Node = Start());
        Assume(Node);
    }

    public void Dispose()
    {
        Link.Dispose();
        Node.Dispose();
    }

    private void Assume(Copy node)
    {
        if (ClusterRole.Of(node.Server.Cluster.Topology) is var before && before != Role)
        {
            var value = Role.Encode(before.Generation);
            var change = node.Server.Cluster.ProposeAsync(
                id => new TopologyCommand.SetSetting(id, ClusterRole.Key, value), default);
            Assert.True(change.IsCompletedSuccessfully);
            Assert.Equal(Role, node.Server.Member.View.Role);
        }
    }

    private Copy Start()
    {
        var cluster = RespSession.Whole();
        cluster.Commit(id => new TopologyCommand.SetSetting(id, FeatureLevel.Key, $"{_level}"));
        cluster.Commit(id => new TopologyCommand.SetSetting(id, PlacementSettings.StandaloneKey, _isStandalone ? "true" : ""));
        var node = Copy.Open(_disk, Clock, _appendOnly, backlogBytes: 8192, cluster: cluster);
        node.Replica.HasPeers = false;
        node.Lead(node.Server.Cluster.Topology.ClusterId, ++_epoch);
        return node;
    }
}
