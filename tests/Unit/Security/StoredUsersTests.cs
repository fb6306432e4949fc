using Trefoil.Node.Configuration;
using Trefoil.Node.Security;
using Trefoil.Security;
using Trefoil.Sharding;
using Trefoil.Unit.Compatibility;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Security;

public sealed class StoredUsersTests : IDisposable
{
    private readonly EmbeddedNodes _nodes = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _nodes.Dispose();

    [Fact]
    public async Task A_node_that_follows_no_cluster_yet_neither_judges_a_login_nor_changes_a_user()
    {
        var access = NodeSecurity.Load(_nodes.Config("a"), _nodes, TimeProvider.System, out _)!.Access;

        Assert.True((await access.LoginAsync("ann", "secret"u8, from: null)).IsEarly);
        Assert.Equal(TopologyUsers.NotJoined, await access.ChangeAsync("ann", ["on"], Cancellation));
    }

    [Fact]
    public async Task Concurrent_edits_all_apply_and_a_stale_one_cannot_undo_a_revocation()
    {
        await using var host = await _nodes.StartAsync(_nodes.Config("a") with { Placement = "auto" });
        var access = Attach(host.Cluster);

        var problems = await Task.WhenAll(
            Enumerable.Range(0, 6).Select(n => access.ChangeAsync("ann", [$"db:read:{n}"], Cancellation)));
        Assert.All(problems, Assert.Null);
        Assert.Equal(6, access.Users.Find("ann")!.Databases.Length);

        var stale = UserSettings.ValueOf(host.Cluster.Topology.SettingOf("user.ann"), "on admin");
        Assert.Null(await access.DeleteAsync("ann", Cancellation));
        var result = await host.Cluster.ProposeAsync(id => new TopologyCommand.SetSetting(id, "user.ann", stale), Cancellation);
        Assert.Equal(UserSettings.Conflict, Assert.IsType<CommandResult.Refused>(result).Error);
        Assert.Null(access.Users.Find("ann"));
    }

    [Fact]
    public async Task A_thread_that_stalls_during_a_join_does_not_bring_back_the_users_of_the_former_cluster()
    {
        var (cluster, joined) = (new ScriptedCluster().Upgraded(), new ScriptedCluster(2, seed: 7).Upgraded());
        Assert.NotEqual(cluster.Topology.ClusterId, joined.Topology.ClusterId);
        Assert.Null(await Attach(joined).ChangeAsync("ann", ["on"], Cancellation));
        var access = Attach(cluster);
        var joining = new Thread(() => cluster.Become(joined));
        cluster.AfterRead = () =>
        {
            cluster.AfterRead = null;
            joining.Start();
            SpinWait.SpinUntil(() => (joining.ThreadState & (ThreadState.Stopped | ThreadState.WaitSleepJoin)) != 0);
        };

        cluster.Changed();
        joining.Join();

        Assert.NotNull(access.Users.Find("ann"));
    }

    [Fact]
    public async Task Hashes_stay_out_of_the_topology_that_clients_get_and_in_private_files()
    {
        var config = _nodes.Config("a") with { Placement = "auto" };
        await using (var host = await _nodes.StartAsync(config))
        {
            Assert.Null(await Attach(host.Cluster).ChangeAsync("ann", ["on", ">pw"], Cancellation));
            await EmbeddedNodes.SendAsync(config, "CONFIG SET maxmemory 1gb");
            Assert.Equal("OK", (await EmbeddedNodes.SendAsync(config, "CONFIG REWRITE")).Text);
            var shown = await EmbeddedNodes.SendAsync(config, "TREFOIL.TOPOLOGY 0");
            Assert.True(Topology.TryDecode(shown.Bytes!.Value.Span, out var topology));
            Assert.Null(topology.SettingOf("user.ann"));
        }

        var secret = Directory.GetFiles(config.DataDir, "*", SearchOption.AllDirectories)
            .Where(file => File.ReadAllText(file).Contains("$pbkdf2$", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(secret);
        Assert.DoesNotContain(secret.Append(Path.Combine(config.DataDir, "config-rewrite.toml")), PrivateFile.IsExposed);
    }

    [Fact]
    public void A_users_file_is_followed_but_never_opens_a_running_node()
    {
        var (path, clock) = (Path.Combine(_nodes.Config("a").DataDir, "users"), new FakeClock());
        File.WriteAllText(path, "user default off");
        var config = new NodeConfig { ClusterFile = "c", Secret = "s", Security = new() { UsersFile = path } };
        var security = NodeSecurity.Load(config, _nodes, clock, out _)!;
        Assert.False(security.Access.Users.IsOpen);
        Assert.Null(security.UsersFile!.Follow(clock, []));

        foreach (var text in (string[])["user default off\nuser ann on", "", "user bob on", "user default off\nuser ann +"])
        {
            File.WriteAllText(path, text);
            clock.Advance(TimeSpan.FromSeconds(3));
            Assert.NotNull(security.Access.Users.Find("ann"));
            Assert.False(security.Access.Users.IsOpen);
        }

        File.WriteAllText(path, "");
        Assert.Null(NodeSecurity.Load(config, _nodes, clock, out _));
        Assert.Equal(3, _nodes.Lines.Count(line => line.Contains("The previous users stay in force", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(true, "127.0.0.1", "", "", false, null, null)]
    [InlineData(true, "0.0.0.0", "", "", false, "no credentials and no node authentication", null)]
    [InlineData(true, "192.0.2.1", "pw", "", false, "with no node authentication", null)]
    [InlineData(true, "192.0.2.1", "", "s", false, "trefoil cert init 192.0.2.1", null)]
    [InlineData(true, "192.0.2.1", "pw", "s", false, null, "without TLS")]
    [InlineData(true, "192.0.2.1", "", "", true, null, "anyone who can reach it")]
    [InlineData(false, "192.0.2.1", "", "", false, "trefoil serve --certs-dir", null)]
    [InlineData(false, "192.0.2.1", "", "", true, null, "anyone who can reach it")]
    public void Start_and_serve_refuse_an_open_network_address(
        bool isStart, string bind, string password, string secret, bool isInsecure, string? refusal, string? warning)
    {
        var defaults = isStart ? NodeConfig.StartDefaults : new();
        var config = ConfigKeys.Find("requirepass")!.Set(
            defaults with { Bind = bind, Secret = secret, Security = new() { IsInsecure = isInsecure } },
            password, out _)!;

        var problem = Exposure.Check(config, NodeSecurity.Load(config, _nodes, TimeProvider.System, out _)!, _nodes);

        Assert.Equal((refusal is null, warning is null), (problem is null, _nodes.Lines.IsEmpty));
        Assert.Contains(refusal ?? warning ?? "", problem ?? string.Concat(_nodes.Lines), StringComparison.Ordinal);
    }

    private static AccessControl Attach(Trefoil.KeyValue.Cluster.IClusterSource cluster)
    {
        var users = new ClusterUsers();
        var access = new AccessControl([], users, _ => null, _ => { }, TimeProvider.System);
        users.Follow(access, cluster, Topology.Empty, () => true);
        return access;
    }
}
