using System.Text;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Keys;
using Trefoil.Wire.Resp;
using Xunit;

namespace Trefoil.Unit.Cli.Keys;

public sealed class ReplyFormatTests
{
    [Theory]
    [InlineData("_", "(nil)", "null")]
    [InlineData(":-3", "(integer) -3", "-3")]
    [InlineData(",1.5", "(double) 1.5", "1.5")]
    [InlineData(",inf", "(double) inf", "\"inf\"")]
    [InlineData("#t", "(true)", "true")]
    [InlineData("*0", "(empty array)", "[]")]
    [InlineData("-ERR \e[2J", "(error) ERR \\u001b[2J", """{"error":"ERR \u001B[2J"}""")]
    [InlineData("$3|\u00ff\e\n", "\"\\xff\\x1b\\n\"", """{"base64":"/xsK"}""")]
    [InlineData("$4|\u00c3\u00a9\u00c2\u009b", "\"é\\xc2\\x9b\"", "\"é\\u009B\"")]
    [InlineData("*2|*2|+a|:1|$1|b", "1) 1) a\n   2) (integer) 1\n2) \"b\"", """[["a",1],"b"]""")]
    [InlineData("%1|$1|f|$1|v", "1# \"f\" => \"v\"", """{"f":"v"}""")]
    public void A_reply_is_shown_as_text_and_as_json(string resp, string text, string json)
    {
        var reply = RespReply.Parse(Encoding.Latin1.GetBytes(resp.Replace("|", "\r\n", StringComparison.Ordinal) + "\r\n"));

        Assert.Equal((text, json), (ReplyText.Of(new("get"), reply), Encoding.UTF8.GetString(ReplyJson.Of(reply))));
    }

    [Fact]
    public void Any_bytes_can_be_typed_back_as_they_are_shown()
    {
        byte[] bytes = [.. Enumerable.Range(0, 256).Select(value => (byte)value), .. "é\u202e😀"u8];

        var shown = ReplyText.Of(new("get"), new() { Kind = '$', Bytes = bytes });

        Assert.DoesNotContain(shown, char.IsControl);
        Assert.Equal(bytes, CommandWords.Split(Encoding.UTF8.GetBytes(shown))!.Arguments.Single().ToArray());
    }
}
