using System.Text;
using Trefoil.Security;
using Xunit;

namespace Trefoil.Unit.Security;

public sealed class UserRulesTests
{
    internal static User Make(string name, string rules) =>
        UserRules.Apply(new(name), rules.Split(' '), out var problem) ?? throw new ArgumentException(problem);

    [Theory]
    [InlineData("reset", "off resetchannels -@all")]
    [InlineData("on nopass allkeys allchannels allcommands admin", "on nopass ~* &* +@all admin")]
    [InlineData("+GET +set -get %r~a* %RW~b &c", "off %R~a* ~b &c -@all +set -get")]
    [InlineData("+get +@all -keys", "off resetchannels +@all -keys")]
    [InlineData("claims:read:fda://a claims:write:fda://a -claims:read:fda://a", "off resetchannels -@all claims:write:fda://a")]
    [InlineData("db:write,read:my%20db db:read: metrics", "off resetchannels -@all db:read,write:my%20db db:read: metrics")]
    [InlineData("admin -admin db:read:a -db:read:a", "off resetchannels -@all")]
    public void Rules_are_written_in_a_form_that_reads_back_the_same(string rules, string written)
    {
        Assert.Equal(written, UserRules.Write(Make("u", rules)));
        Assert.Equal(written, UserRules.Write(Make("u", written)));
    }

    [Theory]
    [InlineData("claims:raed:a", "'claims:raed:a'")]
    [InlineData("db:review:a", "'db:review:a'")]
    [InlineData("-claims:a", "'-claims:a'")]
    [InlineData("%X~a", "'%X~a'")]
    [InlineData("~a b", "'~a b'")]
    [InlineData("hunter2", "'(hidden)'")]
    [InlineData("<hunter2", "'(hidden)'")]
    [InlineData("#abc", "64 characters")]
    [InlineData("$pbkdf2$999999999$00$00", "'(hidden)'")]
    [InlineData("", "Syntax error")]
    public void A_wrong_rule_is_refused_and_quoted_only_if_it_cannot_be_a_password(string rule, string expected)
    {
        Assert.Null(UserRules.Apply(new("u"), [rule], out var problem));
        Assert.Contains(expected, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Passwords_are_salted_whether_given_in_clear_or_as_a_hash()
    {
        var (clear, hashed) = (Make("a", ">pw >pw"), Make("b", UserRules.PasswordRule("pw")));

        Assert.NotEqual(Assert.Single(clear.Passwords), Assert.Single(hashed.Passwords));
        Assert.DoesNotContain(UserRules.PasswordRule("pw")[1..], UserRules.Write(hashed), StringComparison.Ordinal);
        Assert.Empty(UserRules.Apply(hashed, ["<pw"], out _)!.Passwords);
    }

    [Theory]
    [InlineData("read", "drug/aspirin", true)]
    [InlineData("write", "drug/aspirin", false)]
    [InlineData("read", "dru", false)]
    [InlineData("read", "", false)]
    public void A_grant_covers_one_right_below_one_prefix(string right, string subject, bool isAllowed) => Assert.Equal(
        isAllowed,
        Make("u", "claims:read:drug/").MayOnClaims(Enum.Parse<Rights>(right, ignoreCase: true), Encoding.UTF8.GetBytes(subject)));

    [Theory]
    [InlineData("\uFEFF# users\r\n\r\nuser a on\t~*\r\n", null)]
    [InlineData("user a on\nuser a off", "line 2: user 'a' is defined twice")]
    [InlineData("\nhunter2", "line 2: expected 'user NAME RULE...'")]
    [InlineData("user @node on", "line 1: A name has")]
    public void A_users_file_is_read_or_refused_with_its_line(string text, string? expected)
    {
        var users = UsersFile.Read(text, _ => null, out var problem);

        Assert.StartsWith(expected ?? "user a on ~* ", users is null ? problem : UsersFile.Write(users), StringComparison.Ordinal);
    }
}
