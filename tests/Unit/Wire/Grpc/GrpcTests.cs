using Trefoil.Wire.Grpc;
using Xunit;

namespace Trefoil.Unit.Wire.Grpc;

public class GrpcTests
{
    [Theory]
    [InlineData("1H", 3600)]
    [InlineData("2M", 120)]
    [InlineData("30S", 30)]
    [InlineData("250m", 0.25)]
    [InlineData("99999999u", 99.999999)]
    [InlineData("1000n", 0.000001)]
    [InlineData("0m", 0)]
    [InlineData("99999999H", 359_999_996_400)]
    public void A_timeout_is_digits_and_a_unit(string text, double seconds)
    {
        Assert.True(GrpcTimeout.TryRead(text, out var left));
        Assert.Equal(TimeSpan.FromSeconds(seconds), left);
    }

    [Theory]
    [InlineData("")]
    [InlineData("5")]
    [InlineData("S")]
    [InlineData("5s")]
    [InlineData("-5S")]
    [InlineData("5 S")]
    [InlineData("123456789m")]
    public void What_is_no_timeout_is_seen(string text) => Assert.False(GrpcTimeout.TryRead(text, out _));

    [Theory]
    [InlineData(0, "1m")]
    [InlineData(0.0001, "1m")]
    [InlineData(5, "5000m")]
    [InlineData(200_000, "200000S")]
    public void A_timeout_is_written_so_that_it_is_never_shorter_than_what_is_left(double seconds, string text) =>
        Assert.Equal(text, GrpcTimeout.Write(TimeSpan.FromSeconds(seconds)));

    [Theory]
    [InlineData("plain text", "plain text")]
    [InlineData("100 %", "100 %25")]
    [InlineData("größer\n", "gr%C3%B6%C3%9Fer%0A")]
    public void A_message_survives_a_header(string message, string text)
    {
        var status = new GrpcStatus(GrpcCode.NotFound, message);
        Assert.Equal(text, status.MessageText);
        Assert.Equal(status, GrpcStatus.Read(status.CodeText, status.MessageText));
    }

    [Theory]
    [InlineData("17")]
    [InlineData("-1")]
    [InlineData("ok")]
    public void A_status_that_does_not_exist_is_unknown(string code) => Assert.Equal(GrpcCode.Unknown, GrpcStatus.Read(code, null).Code);
}
