using Trefoil.Cli.Input;
using Trefoil.Cli.Keys.Import;
using Xunit;

namespace Trefoil.Unit.Cli.Keys;

/// <summary>The parts of <c>--follow</c> that need no server. The commands are as real sources send them.</summary>
public sealed class FollowRuleTests
{
    [Theory]
    [InlineData("set a 3 ifdne 00 get", "set a 3")]
    [InlineData("SET nx xx nx PXAT 5", "SET nx xx PXAT 5")]
    [InlineData("del a b", "UNLINK a;UNLINK b")]
    [InlineData("msetnx a 1 b 2", "SET a 1;SET b 2")]
    [InlineData("xadd s keepref maxlen = 1 limit 9 5-0 limit v", "xadd s maxlen = 1 5-0 limit v")]
    [InlineData("xadd s idmp p i 5-1 f v", "xadd s 5-1 f v")]
    [InlineData("xadd s idmp p i * f v", null)]
    [InlineData("xadd s acked minid 1 5-0 f v", null)]
    [InlineData("xtrim s maxlen 4 keepref", "xtrim s maxlen 4")]
    [InlineData("xtrim s maxlen 4 delref", null)]
    [InlineData("xdelex t ids 2 1-3 1-4", "XDEL t 1-3 1-4")]
    [InlineData("xdelex t delref ids 1 1-1", null)]
    [InlineData("xackdel t g keepref ids 1 1-2", "XACK t g 1-2;XDEL t 1-2")]
    [InlineData("sort l by w* store d", null)]
    public void A_command_becomes_Valkeys_or_its_keys_are_copied_again(string sent, string? applied)
    {
        var writes = Translation.Translate(new(sent.Split(' ')), splitsKeys: true);

        Assert.Equal(
            applied, writes is null ? null : string.Join(';', writes.Select(write => string.Join(' ', write.Words))));
    }

    [Theory]
    [InlineData("hincrby h a 1", "a")]
    [InlineData("HPEXPIREAT h 5 gt fields 2 a b", "a b")]
    [InlineData("hpersist fields fields 1 a", "a")]
    [InlineData("HSETEX h KEEPTTL FIELDS 2 a 1 b 2", "a b")]
    [InlineData("HSETEX h PXAT 5 FIELDS 1 a 1", "")]
    [InlineData("hset h a 1", "")]
    public void Fields_are_checked_where_an_early_expiry_would_change_the_result(string sent, string fields) =>
        Assert.Equal(fields, string.Join(' ', Translation.FieldsRead(new(sent.Split(' ')))));

    [Fact]
    public void A_spool_gives_back_its_bytes_in_order_across_files()
    {
        using var spool = new Spool(Path.GetTempPath(), fileBytes: 4);
        var (read, buffer) = (new List<byte>(), new byte[5]);
        for (byte next = 0; next < 60; next += 3)
        {
            spool.Write([next, (byte)(next + 1), (byte)(next + 2)]);
            for (int count; next % 9 == 3 && (count = spool.Read(buffer)) > 0;)
            {
                read.AddRange(buffer[..count]);
            }
        }

        Assert.Equal(Enumerable.Range(0, 60).Select(number => (byte)number), read);
    }
}
