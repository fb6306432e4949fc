using System.Buffers.Binary;
using System.Net.Sockets;
using Trefoil.ControlPlane;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.Unit.ControlPlane;
using Trefoil.Unit.Storage;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Peer;
using Xunit;

namespace Trefoil.Unit.Compatibility;

/// <summary>What a newer release wrote is named and stops the node. It is never skipped or called damage.</summary>
public sealed class UnknownFormatTests : IDisposable
{
    private const string Segment = LogBook.Directory + "/0000000000000001.wal";
    private readonly EmbeddedNodes _nodes = new();

    public static TheoryData<byte[], string> Commands => new()
    {
        { [33, .. Setting("a", "b")[1..]], "kind 33" },
        { [.. Setting("a", "b"), 0], "kind 11" },
        { Setting(FeatureLevel.Key, "7"), "feature level 7" },
    };

    public void Dispose() => _nodes.Dispose();

    [Fact]
    public void An_unknown_group_kind_at_the_end_of_a_log_is_not_truncated()
    {
        var disk = new MemoryDisk();
        LogBook.Open(disk).Write(sync: true, "last");
        var bytes = disk.ReadAll(Segment);
        Assert.True(SegmentHeader.TryRead(bytes, out var segment));
        Assert.True(GroupHeader.TryRead(bytes.AsSpan(SegmentHeader.Size), segment.Salt, out var group, out _));
        (group with { Kind = (GroupKind)2 }).Write(bytes.AsSpan(SegmentHeader.Size), segment.Salt);
        disk.Replace(Segment, bytes);

        Assert.Null(LogBook.TryOpen(disk, out var refusal));
        AssertNames("group kind 2", refusal);
        Assert.Equal(bytes, disk.ReadAll(Segment));
    }

    [Theory]
    [InlineData(SegmentHeader.Size)]
    [InlineData(SegmentHeader.Size + GroupHeader.Size)]
    public void An_unknown_segment_version_is_named_and_a_flipped_bit_is_still_damage(int length)
    {
        var disk = new MemoryDisk();
        LogBook.Open(disk).Write(sync: true, "last");
        var bytes = disk.ReadAll(Segment);
        bytes[7] = (byte)'2';
        disk.Replace(Segment, bytes.AsSpan(0, length));
        Assert.Null(LogBook.TryOpen(disk, out var refusal));
        AssertNames("TFRWAL02", refusal);

        bytes[7] = '1' ^ 2;
        disk.Replace(Segment, bytes);
        Assert.Null(LogBook.TryOpen(disk, out refusal));
        Assert.Contains("header is damaged", refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("identity", 3, "TAF2")]
    [InlineData("topology", 3, "TAF2")]
    [InlineData("ballot", 3, "TBL2")]
    public async Task An_unknown_file_version_refuses_the_start(string file, int offset, string name)
    {
        var config = await UsedAsync();
        var path = Directory.GetFiles(config.DataDir, file, SearchOption.AllDirectories).Single();
        var bytes = File.ReadAllBytes(path);
        bytes[offset] = (byte)'2';
        File.WriteAllBytes(path, bytes);

        AssertNames(name, await _nodes.RefusalAsync(config));
    }

    [Theory]
    [InlineData("identity", 0, "format 9")]
    [InlineData("topology", 0, "snapshot format 9")]
    [InlineData("topology", 1, "topology format 9")]
    public async Task An_unknown_content_version_refuses_the_start(string file, int offset, string name)
    {
        var config = await UsedAsync();
        var disk = new FileDisk(config.DataDir);
        var content = ((AtomicFileResult.Found)AtomicFile.Read(disk, file)).Content.ToArray();
        content[offset] = 9;
        AtomicFile.Write(disk, file, content);

        AssertNames(name, await _nodes.RefusalAsync(config));
    }

    [Fact]
    public async Task An_unknown_key_snapshot_version_refuses_the_start()
    {
        var config = await UsedAsync();
        Directory.CreateDirectory(Path.Combine(config.DataDir, "db/kv"));
        File.WriteAllBytes(Path.Combine(config.DataDir, "db/kv/dump.rdb"), [.. "REDIS0099"u8, 0xFF, .. new byte[8]]);

        AssertNames("RDB version 99", await _nodes.RefusalAsync(config));
    }

    [Theory]
    [InlineData("db/assertions", 'm')]
    [InlineData("db/ts", 'A')]
    public async Task An_unknown_store_format_refuses_the_start(string directory, char key)
    {
        var config = _nodes.Config("a") with
        {
            Assertions = true,
            TimeSeries = true,
            ApiPort = Loopback.FreePort(),
            LineProtocolPort = Loopback.FreePort(),
        };
        await (await _nodes.StartAsync(config)).DisposeAsync();
        using (var store = ((OrderedOpenResult.Opened)RocksStore.Open(Path.Combine(config.DataDir, directory))).Store)
        {
            var batch = new OrderedBatch { AppliedLsn = store.AppliedLsn };
            batch.Put([(byte)key], [9]);
            store.Write(batch);
            store.Flush();
        }

        AssertNames("format 9", await _nodes.RefusalAsync(config));
    }

    [Fact]
    public async Task An_unknown_key_effect_refuses_the_start()
    {
        var config = await UsedAsync();
        var (wal, _) = (WalOpenResult.Opened)Wal.Open(new FileDisk(config.DataDir), "wal/kv", new(), (_, _, _) => { });
        using (wal)
        {
            wal.Append([0, 0, 99, 2, (byte)'k']); // slot 0, kind 99, key "k"
            wal.Commit(sync: true);
        }

        AssertNames("effect kind 99", await _nodes.RefusalAsync(config));
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task An_unknown_command_in_the_log_refuses_the_start(byte[] command, string name) =>
        AssertNames(name, await RefusalWithEntryAsync(0, command));

    [Fact]
    public async Task An_unknown_kind_of_Raft_entry_refuses_the_start() =>
        AssertNames("kind 7", await RefusalWithEntryAsync(7, []));

    [Theory]
    [MemberData(nameof(Commands))]
    public void An_unknown_command_stops_a_node_only_if_a_member_sends_it(byte[] command, string name) =>
        AssertOnlyMembersStop(name, next => new ControlMessage.Deltas(NodeId.None, 0, [], next, [new(next, command)]));

    [Fact]
    public void An_unknown_topology_stops_a_node_only_if_a_member_sends_it() =>
        AssertOnlyMembersStop("topology format 9", _ => new ControlMessage.Full([1, 9, 0]));

    [Theory]
    [InlineData(1, 30, "message kind 30")]
    [InlineData(1, 250, "message kind 250")]
    [InlineData(3, 1, "envelope version 3")]
    public async Task An_unknown_peer_message_is_logged_and_the_node_goes_on(byte version, byte kind, string name)
    {
        var config = _nodes.Config("a");
        await using var host = await _nodes.StartAsync(config);
        var writer = new ByteWriter();
        new PeerEnvelope(config.ClusterName, ClusterId.None, new NodeId(1, 2), new HostPort(config.Bind, 1))
            .Write(writer);
        var body = new PacketSeal([""], "peer frame").Seal([version, .. writer.Written[1..], kind]);
        byte[] frame = [0, 0, 0, 0, .. body];
        BinaryPrimitives.WriteInt32LittleEndian(frame, body.Length);

        using var peer = new TcpClient(config.Bind, config.RpcPort);
        peer.Client.Send(frame);

        await LoggedAsync(name);
        Assert.Equal("PONG", (await EmbeddedNodes.SendAsync(config, "PING")).Text);
    }

    [Fact]
    public async Task An_unknown_gossip_version_is_logged()
    {
        var config = _nodes.Config("a");
        await using var host = await _nodes.StartAsync(config);
        using var peer = new UdpClient(config.Bind, config.SwimPort);

        peer.Send(new PacketSeal([""], "swim packet").Seal([(byte)'T', 0, 2, 2, 2]));

        await LoggedAsync("SWIM version 2");
    }

    private Task LoggedAsync(string text) => Eventually.True(
        $"'{text}' is logged", () => _nodes.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)),
        EmbeddedNodes.Deadline);

    private static byte[] Setting(string key, string value) =>
        TopologyCommandCodec.Encode(new TopologyCommand.SetSetting(new RequestId(new NodeId(1, 2), 3), key, value));

    private static void AssertNames(string name, string? message)
    {
        Assert.Contains(name, message, StringComparison.Ordinal);
        Assert.Contains("Upgrade", message, StringComparison.Ordinal);
        Assert.DoesNotMatch("damaged|corrupt|torn", message);
    }

    private static void AssertOnlyMembersStop(string name, Func<ulong, ControlMessage> messageAt)
    {
        var bench = ControlBench.Of(2);
        var before = bench[1].Core.Topology;
        var message = messageAt(before.Version + 1);

        bench.Deliver(1, from: 9, before.ClusterId, message);
        Assert.Same(before, bench[1].Core.Topology);
        Assert.Contains(
            bench[1].Performed.OfType<ControlEffect.Note>(),
            note => note.Detail.Contains(name, StringComparison.Ordinal));

        var stop = Assert.ThrowsAny<InvalidOperationException>(() => bench.Deliver(1, 0, before.ClusterId, message));
        AssertNames(name, stop.Message);
        Assert.Same(before, bench[1].Core.Topology);
    }

    private async Task<NodeConfig> UsedAsync()
    {
        var config = _nodes.Config("a");
        await using var host = await _nodes.StartAsync(config);
        await Eventually.True(
            "the topology is saved", () => File.Exists(Path.Combine(config.DataDir, "topology")),
            EmbeddedNodes.Deadline);
        return config;
    }

    private async Task<string> RefusalWithEntryAsync(byte kind, byte[] data)
    {
        var config = await UsedAsync();
        var (store, restore) =
            (ControlOpenResult.Opened)ControlStore.Open(new FileDisk(config.DataDir), config.ClusterName, new Prng(1));
        using (store)
        {
            var index = restore.Log!.Snapshot!.Index + (ulong)restore.Log.Entries.Count + 1;
            StoredEntry entry = new(index, restore.Log.Term, kind, data);
            store.Perform(new ControlEffect.Persist(new() { Entries = [entry], Commit = index, MustSync = true }));
        }

        return await _nodes.RefusalAsync(config);
    }
}
