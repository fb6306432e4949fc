using System.Text;
using Trefoil.Primitives;
using Trefoil.Replication.Migration;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.SlotMigration;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Scripting;

/// <summary>Function libraries, and how their compiled form follows the catalog.</summary>
public sealed class FunctionTests
{
    private const string NotFound = "-ERR Function not found\r\n";
    private static readonly ClusterId Cluster = new(7, 7);

    [Fact]
    public void A_function_gets_keys_and_arguments_and_keeps_its_librarys_locals()
    {
        using var session = new RespSession(Upgraded());
        const string Code = "#!lua name=counters\nlocal calls = 0\nredis.register_function('add', function(keys, args) "
            + "calls = calls + 1 return {calls, redis.call('INCRBY', keys[1], args[1])} end)";

        Assert.Equal("$8\r\ncounters\r\n", session.Call("FUNCTION", "LOAD", Code));
        Assert.Equal("*2\r\n:1\r\n:5\r\n", session.Call("FCALL add 1 k 5"));
        Load(session, "other", "g", 1);
        Assert.Equal("+OK\r\n", session.Call("FLUSHALL"));
        Assert.Equal("*2\r\n:2\r\n:5\r\n", session.Call("FCALL ADD 1 k 5"));
        Assert.Equal(":1\r\n", session.Call("DBSIZE"));
        Assert.Contains("number_of_functions:2\r\nnumber_of_libraries:2\r\n", session.Call("INFO memory"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("x x", "Error compiling function: user_function:2:")]
    [InlineData("redis.call('PING')", "nonexistent global variable 'call'")]
    [InlineData("redis.register_function('f', function() end) return math.random()", "nonexistent global variable 'math'")]
    [InlineData("redis.register_function('G', function() end)", "Function G already exists")]
    [InlineData("while true do end", "FUNCTION LOAD timeout")]
    public void A_library_that_fails_to_load_leaves_the_old_one(string body, string problem)
    {
        using var session = new RespSession(Upgraded());
        Load(session, "a", "f", 1);
        Load(session, "b", "g", 2);

        Assert.Contains(problem, session.Call("FUNCTION", "LOAD", "REPLACE", $"#!lua name=a\n{body}"), StringComparison.Ordinal);

        Assert.Equal(":1\r\n:2\r\n", session.Call("FCALL f 0") + session.Call("FCALL g 0"));
    }

    [Fact]
    public void A_restore_is_all_or_nothing_and_no_cut_payload_is_taken()
    {
        using var session = new RespSession(Upgraded());
        Load(session, "a", "f", 1);
        var whole = Payload(Library("b", "g", 2), Library("c", "F", 3));

        Assert.Equal("-ERR Function F already exists\r\n", session.Call("FUNCTION", "RESTORE", Sealed(whole), "REPLACE"));
        for (var length = 1; length < Payload(Library("b", "g", 2)).Length; length++)
        {
            Assert.StartsWith("-ERR", session.Call("FUNCTION", "RESTORE", Sealed(whole[..length])), StringComparison.Ordinal);
        }

        Assert.Equal(NotFound, session.Call("FCALL g 0"));
        Assert.Equal("+OK\r\n", session.Call("FUNCTION", "RESTORE", Sealed(whole), "FLUSH"));
        Assert.Equal(":3\r\n", session.Call("FCALL f 0"));
    }

    [Fact]
    public void A_transaction_calls_what_it_has_just_loaded()
    {
        using var session = new RespSession(Upgraded());
        session.Call("MULTI");
        session.Call("FUNCTION", "LOAD", Library("a", "f", 1));
        session.Call("FCALL f 1 k");
        session.Call("FUNCTION DELETE a");
        session.Call("FCALL f 1 k");

        Assert.Equal($"*4\r\n$1\r\na\r\n:1\r\n+OK\r\n{NotFound}", session.Call("EXEC"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_follows_by_log_or_snapshot_and_keeps_them_through_a_restart(bool bySnapshot)
    {
        var disk = new MemoryDisk();
        using var primary = Copy.Open(new MemoryDisk(), backlogBytes: bySnapshot ? 16 << 10 : 1 << 20, cluster: Upgraded());
        primary.Lead(Cluster, 1);
        using (var replica = Copy.Open(disk, cluster: Upgraded()))
        {
            Load(primary.Session, "a", "f", 1);
            Load(primary.Session, "b", "g", 2);
            CatchUp(replica);
            Assert.Equal(2, replica.Server.Functions.Totals().Functions);

            Load(primary.Session, "a", "f", 3);
            primary.Session.Call("FUNCTION DELETE b");
            CatchUp(replica);
            replica.Lead(Cluster, 2);
            Assert.Equal($":3\r\n{NotFound}", replica.Session.Call("FCALL f 0") + replica.Session.Call("FCALL g 0"));
            replica.Server.Member.CommitLog();
            replica.Pump();
        }

        using var restarted = Copy.Open(disk, cluster: Upgraded());
        restarted.Lead(Cluster, 3);
        Assert.Equal($":3\r\n{NotFound}", restarted.Session.Call("FCALL f 0") + restarted.Session.Call("FCALL g 0"));

        void CatchUp(Copy replica)
        {
            for (var i = 0; i < 40; i++)
            {
                primary.Session.Call("SET", "filler", new string('x', 8 << 10));
                primary.Server.Member.CommitLog();
            }

            var pipe = new Pipe(new Prng(1)) { IsBad = false };
            pipe.CatchUp(primary, replica);
            Assert.Equal(bySnapshot, pipe.Installed > 0);
        }
    }

    [Fact]
    public void A_migration_brings_the_libraries_that_the_target_lacks()
    {
        using var shards = new TwoShards();
        shards.Commit(Upgrade);
        Load(shards.Source.Session, "a", "f", 1);
        shards.Source.Session.Call("FUNCTION", "LOAD", Library("b", "g", 2) + new string(' ', 2 << 20));
        Load(shards.Target.Session, "a", "f", 3);
        var frames = new ByteWriter();

        ((IMigratingSlots)shards.From).CopyShared(frames);
        shards.Send(frames);

        Assert.Equal(":3\r\n:2\r\n", shards.Target.Session.Call("FCALL f 0") + shards.Target.Session.Call("FCALL g 0"));
    }

    private static TopologyCommand Upgrade(RequestId request) =>
        new TopologyCommand.SetSetting(request, FeatureLevel.Key, FeatureLevel.Text(FeatureLevel.Newest));

    private static ScriptedCluster Upgraded()
    {
        var cluster = RespSession.Whole();
        cluster.Commit(Upgrade);
        return cluster;
    }

    private static string Library(string name, string function, int result) =>
        $"#!lua name={name}\nredis.register_function('{function}', function() return {result} end)";

    private static void Load(RespSession session, string name, string function, int result) => Assert.Equal(
        $"${name.Length}\r\n{name}\r\n", session.Call("FUNCTION", "LOAD", "REPLACE", Library(name, function, result)));

    private static byte[] Payload(params string[] libraries)
    {
        using var writer = new RdbWriter();
        foreach (var library in libraries)
        {
            writer.Byte(RdbOpcode.Function);
            writer.String(Encoding.Latin1.GetBytes(library));
        }

        return writer.Written.ToArray();
    }

    private static string Sealed(byte[] body)
    {
        using var writer = new RdbWriter();
        writer.Raw(body);
        DumpPayload.Seal(writer);
        return Encoding.Latin1.GetString(writer.Written);
    }
}
