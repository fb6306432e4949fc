using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Model;

/// <summary>Edge cases of Ed25519 that version 0.1.0 accepted, and that nodes may therefore have stored.</summary>
public sealed class SmallOrderKeyTests
{
    // R is the neutral point and S is zero. With a small-order key it fits one message in eight or more.
    private static readonly byte[] Forged = [1, .. new byte[63]];

    public static TheoryData<string> Keys =>
    [
        "0100000000000000000000000000000000000000000000000000000000000000",
        "0100000000000000000000000000000000000000000000000000000000000080",
        "0000000000000000000000000000000000000000000000000000000000000080",
        "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
        "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
        "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac03fa",
    ];

    [Theory]
    [MemberData(nameof(Keys))]
    public void A_new_submission_is_refused(string key)
    {
        var assertion = SampleAssertions.Smallest with { Agent = AgentKey.Parse(key) };

        var invalid = new PostedAssertion(assertion, default, AssertionCodec.IdOf(assertion), Forged).CheckSignature();

        Assert.Equal(InvalidCodes.SignatureWrong, invalid?.Code);
        Assert.Contains($"{key} is a small-order", invalid?.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Keys))]
    public void A_stored_record_is_accepted_from_a_peer(string key) =>
        Assert.Null(RecordRules.Check(new Record.Signature(SampleAssertions.Id(1), AgentKey.Parse(key), Forged)));

    [Fact]
    public void A_real_key_may_sign_with_the_neutral_point_as_R()
    {
        var s = Convert.FromHexString("756cf9b1d6f0d7a979b9d2af3dc2bc1294ec7cb6daa20eaff534c024fc57920f");

        Assert.Equal(SignatureCheck.Valid, Ed25519.Verify(SampleAssertions.Alice, [.. Forged[..32], .. s], []));
    }
}
