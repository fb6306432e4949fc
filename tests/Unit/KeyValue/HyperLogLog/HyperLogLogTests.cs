using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Fuzz;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Standalone;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.HyperLogLog;

/// <summary>
/// What a comparison with Valkey cannot show: the log, replicas, and strings that are damaged at will.
/// </summary>
public sealed class HyperLogLogTests
{
    [Fact]
    public void The_self_test_passes()
    {
        using var session = new RespSession();
        Assert.Equal("+OK", session.Run("PFSELFTEST"));
    }

    [Fact]
    public void An_element_of_a_dense_value_logs_a_few_bytes()
    {
        using var primary = Primary();
        primary.Session.Run("PFADD h a; PFDEBUG TODENSE h; PFCOUNT h");
        var before = primary.Log.WaitingBytes;
        Assert.Equal(":1", primary.Session.Run("PFADD h b"));
        Assert.InRange(primary.Log.WaitingBytes - before, 1, 64);

        before = primary.Log.WaitingBytes;
        Assert.Equal(":0", primary.Session.Run("PFADD h a b"));
        Assert.Equal(before, primary.Log.WaitingBytes);
    }

    [Fact]
    public void Only_a_primary_caches_the_count_and_its_replicas_get_the_bytes()
    {
        using var primary = Primary();
        using var replica = Copy.Open(new MemoryDisk());
        var pipe = new Pipe(new Prng(1)) { IsBad = false };
        primary.Session.Run("PFADD h a b c");
        primary.Server.Member.CommitLog();
        pipe.CatchUp(primary, replica);
        var stale = replica.Contents();
        using var reader = replica.ReadAsReplica();
        using var server = reader.Server;
        Assert.Equal(":3", reader.Run("PFCOUNT h"));
        Assert.Equal(stale, replica.Contents());

        Assert.Equal(":3", primary.Session.Run("PFCOUNT h"));
        primary.Server.Member.CommitLog();
        pipe.CatchUp(primary, replica);
        Assert.NotEqual(stale, replica.Contents());
        Assert.Equal(primary.Contents(), replica.Contents());
    }

    [Fact]
    public void Where_writes_are_refused_the_count_is_answered_and_not_cached()
    {
        using var primary = Primary();
        primary.Session.Run("PFADD h a b c; CONFIG SET min-replicas-to-write 1");
        var lsn = primary.Keys.LastLsn;
        Assert.StartsWith("-NOREPLICAS", primary.Session.Run("PFADD h d"), StringComparison.Ordinal);
        Assert.Equal(":3", primary.Session.Run("PFCOUNT h"));
        Assert.Equal(lsn, primary.Keys.LastLsn);
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void A_damaged_string_gets_a_reply_and_stays_as_it_is_after_an_error()
    {
        using var session = new RespSession();
        var random = new Prng(1);
        var (words, errors) = (new Words(random), 0);
        for (var round = 0; round < Soak.Times(400, 100_000); round++)
        {
            session.Run(
                $"DEL h; PFADD h {random.Next()} {random.Next()}; CONFIG SET hll-sparse-max-bytes {random.Below(60)}");
            session.Call("SETRANGE", "h", $"{random.Below(28)}",
                System.Text.Encoding.Latin1.GetString(words.Bytes(1 + random.Below(3))));
            foreach (var command in new[] { "PFADD h a b c d", "PFCOUNT h", "PFMERGE h h", "PFDEBUG DECODE h",
                "PFDEBUG TODENSE h" })
            {
                var before = session.Call("GET h");
                if (session.Call(command) is ['-', .. var error])
                {
                    errors++;
                    Assert.Matches("^(INVALIDOBJ|WRONGTYPE|ERR HLL encoding)", error);
                    Assert.Equal(before, session.Call("GET h"));
                }
            }
        }

        Assert.True(errors > 400, $"only {errors} errors");
    }

    private static Copy Primary()
    {
        var copy = Copy.Open(new MemoryDisk());
        copy.Lead(ClusterId.Draw(new Prng(1)), 1);
        return copy;
    }
}
