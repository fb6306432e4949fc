using System.Text;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Wire.Rdb;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Persistence;

/// <summary>Files and payloads of Redis 8.8 and Valkey 9.1, and the versions of our own.</summary>
public sealed class ForeignRdbTests
{
    private const string Key = "0001610162";

    [Theory]
    [InlineData("redis-8.8")]
    [InlineData("valkey-9.1")]
    public void A_dump_file_loads_with_every_type_and_its_library(string sample)
    {
        var keys = new Keyspace { IsStandalone = true };

        var load = Load(RdbSamples.Read(sample), keys);

        Assert.Equal((null, 9, 1), (load.Refusal, keys.Count, CatalogSection.Of(keys).Libraries.Count));
        Assert.Equal(RdbVersion.FieldExpiry, keys.SnapshotVersion);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Keys_that_cannot_be_held_are_named_and_their_file_is_not_called_damaged(bool hasChecksum)
    {
        var file = RdbSamples.Read("redis-8.8-foreign");
        file.AsSpan(^(hasChecksum ? 0 : 8)).Clear();

        var refusal = Load(file, new Keyspace()).Refusal;

        Assert.Contains("is intact, but cannot be loaded", refusal);
        Assert.Contains("\"vectors\" (module type vectorset)", refusal);
        Assert.Contains("\"ring\" (array)", refusal);
    }

    [Theory]
    [InlineData("REDIS0012", "f4010100" + Key, 1, "")]
    [InlineData("REDIS0012", "f781bde72da2bb1eb400020105016100" + Key, 1, "global data of module type vectorset")]
    [InlineData("REDIS0013", "f30100831000020500" + Key, 1, "module metadata ABCD")]
    [InlineData("VALKEY080", "f3016a017c877c87" + Key + "0001620162", 1, "slots 15495-15495")]
    public void Other_opcodes_are_stepped_over_and_what_is_left_out_is_said(
        string header, string hex, int count, string note)
    {
        var keys = new Keyspace();

        var load = Load(
            [.. Encoding.ASCII.GetBytes(header), .. Convert.FromHexString(hex), RdbOpcode.End, .. new byte[8]], keys);

        Assert.Equal((null, count, note.Length > 0), (load.Refusal, keys.Count, load.Notes.Count > 0));
        Assert.Contains(note, string.Concat(load.Notes));
    }

    [Theory]
    [InlineData("REDIS0016")]
    [InlineData("VALKEY081")]
    public void A_newer_file_is_said_to_be_newer(string header) =>
        Assert.Contains(
            "(newer than", Load([.. Encoding.ASCII.GetBytes(header), RdbOpcode.End], new Keyspace()).Refusal);

    [Theory]
    [InlineData("000568656c6c6f5000ac5816e7fb6647fe", "+OK")]
    [InlineData("f301018310000205000001610e00305125d3358ab791", "+OK")]
    [InlineData("f301008310000205000001610e000d9c34e1c6c37581",
        "-ERR Key \"k\" is not restored: Trefoil has no module metadata ABCD")]
    [InlineData("1c02010100030178010301790e0021b8c0770b60db3e", "-ERR Key \"k\" is not restored: Trefoil has no array")]
    [InlineData(
        "0781bde72da2bb1eb40002020201025001020005016105023f7f020602010280"
            + "0100000002000220020002813f64f92e400f1bbd000e002d365745cc8fcbaf",
        "-ERR Key \"k\" is not restored: Trefoil has no module type vectorset")]
    public void Restore_takes_newer_payloads_or_names_the_type(string payload, string reply)
    {
        using var session = new RespSession();

        Assert.Equal(reply + "\r\n",
            session.Call("RESTORE", "k", "0", Encoding.Latin1.GetString(Convert.FromHexString(payload))));
    }

    [Theory]
    [InlineData(29, 0)]
    [InlineData(29, 1)]
    [InlineData(31, 0)]
    [InlineData(31, 1)]
    public void Restore_takes_a_hash_with_a_template_only_if_each_field_has_one_value(byte type, ulong form)
    {
        using var session = new RespSession();
        string Restore(params string[] values) =>
            session.Call("RESTORE", "k", "0", TemplateSamples.Payload(type, form, values));

        Assert.Equal("-ERR Bad data format\r\n", Restore("a"));
        Assert.Equal("-ERR Bad data format\r\n", Restore("a", "b", "c"));
        Assert.Equal("+OK\r\n", Restore("a", "b"));
        Assert.Equal("*4\r\n$2\r\n17\r\n$1\r\na\r\n$4\r\nname\r\n$1\r\nb\r\n", session.Call("HGETALL k"));
    }

    [Fact]
    public void A_file_with_templates_loads_unless_a_hash_names_an_unknown_one()
    {
        var keys = new Keyspace();

        Assert.Equal((null, 3), (Load(TemplateSamples.File(), keys).Refusal, keys.Count));
        Assert.Contains("template is missing", Load(TemplateSamples.File(usedId: 8), new Keyspace()).Refusal);
    }

    [Theory]
    [InlineData("HSET k f v", "REDIS0010", 10)]
    [InlineData("XADD k * f v", "REDIS0011", 11)]
    [InlineData("HSETEX k EX 1000 FIELDS 1 f v", "VALKEY080", 80)]
    public void A_snapshot_and_a_payload_have_the_lowest_version_that_holds_them(
        string write, string header, int version)
    {
        using var session = new RespSession(RespSession.Whole().Upgraded());
        session.Call(write);
        using var file = new MemoryDisk().Open("dump.rdb", create: true);
        using var writer = new SnapshotWriter(file, session.Server.Store);
        var start = new byte[header.Length];

        writer.Run(0, 0, () => false);
        file.Read(0, start);

        Assert.Equal((header, (char)version), (Encoding.ASCII.GetString(start), session.Call("DUMP k")[^12]));
    }

    private static SnapshotLoad Load(byte[] file, Keyspace keys)
    {
        var disk = new MemoryDisk();
        disk.Replace("dump.rdb", file);
        using var workers = new ReplayWorkers(inPlace: true);
        return SnapshotReader.Load(disk, "dump.rdb", keys, workers);
    }
}
