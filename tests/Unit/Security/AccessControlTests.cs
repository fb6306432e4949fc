using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Trefoil.Security;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Security.UserRulesTests;

namespace Trefoil.Unit.Security;

public sealed class AccessControlTests
{
    private static readonly User Ann = Make("ann", "on >right");

    private readonly FakeClock _clock = new();
    private readonly ConcurrentQueue<AuditEvent> _audit = [];
    private readonly AccessControl _access;

    public AccessControlTests() => _access = new MemoryUsers(["new", "old"], _audit.Enqueue, _clock).Access;

    [Fact]
    public async Task Requirepass_closes_the_default_user_and_is_also_a_bearer_credential()
    {
        Assert.NotNull(_access.Anonymous.User);

        _access.SetRequirePass("pw");

        Assert.Null(_access.Anonymous.User);
        Assert.Equal("default", (await LoginAsync(null, "pw")).Caller?.User?.Name);
        Assert.Null((await LoginAsync("default", "")).Caller);
        Assert.Null((await LoginAsync("ann", "pw")).Caller);

        _access.SetStored([Make("default", "off")]);
        Assert.Null((await LoginAsync("default", "pw")).Caller);
    }

    [Theory]
    [InlineData("off")]
    [InlineData("resetpass")]
    [InlineData(null)]
    public async Task Revocation_reaches_a_caller_that_has_logged_in(string? rule)
    {
        _access.SetStored([Ann]);
        var caller = (await LoginAsync("ann", "right")).Caller!;
        _access.SetStored([Ann with { IsAdmin = true }]);
        Assert.True(caller.User!.IsAdmin);

        _access.SetStored(rule is null ? [] : [UserRules.Apply(Ann, [rule], out _)!]);

        Assert.Null(caller.User);
        Assert.Null((await LoginAsync("ann", "right")).Caller);
    }

    [Fact]
    public async Task Passwords_are_hashed_with_600000_rounds_and_older_hashes_still_log_in()
    {
        var salt = new byte[16];
        var old = Rfc2898DeriveBytes.Pbkdf2(SHA256.HashData("old"u8), salt, 100_000, HashAlgorithmName.SHA256, 32);
        var stored = $"$pbkdf2$100000${Convert.ToHexStringLower(salt)}${Convert.ToHexStringLower(old)}";
        _access.SetStored([Ann with { Passwords = [stored] }]);

        Assert.StartsWith("$pbkdf2$600000$", Assert.Single(Ann.Passwords));
        Assert.NotNull((await LoginAsync("ann", "old")).Caller);
    }

    [Fact]
    public async Task A_password_that_was_wrong_logs_in_once_it_is_the_right_one()
    {
        _access.SetStored([Ann with { Passwords = [PasswordHash.Decoy(1)] }]);
        Assert.Null((await LoginAsync("ann", "right")).Caller);
        Assert.Null((await LoginAsync("ann", "right")).Caller);

        _access.SetStored([Ann]);

        Assert.NotNull((await LoginAsync("ann", "right")).Caller);
    }

    [Fact]
    public void A_refusal_costs_the_same_for_an_unknown_user_and_for_old_and_new_hashes()
    {
        var old = new User("old") { Passwords = [PasswordHash.Decoy(100_000)] };
        var table = new UserTable([Ann, old], null);

        Assert.All([Ann, old, null], user =>
            Assert.Equal(600_000, table.HashesToCheck(user).Sum(PasswordHash.IterationsOf)));
    }

    [Fact]
    public async Task A_voucher_spares_the_hash_only_for_its_password_and_with_an_accepted_secret()
    {
        _access.SetStored([Ann]);
        var voucher = _access.VoucherFor((await LoginAsync("ann", "right")).Caller!);
        Assert.NotNull(voucher);

        var changed = Ann with { Passwords = [PasswordHash.Decoy(1)] };
        Assert.Equal((true, true), await AtAsync(["next", "new"], Ann, "right"));
        Assert.Equal((false, true), await AtAsync(["other"], Ann, "right"));
        Assert.Equal((false, false), await AtAsync(["new"], Ann, "wrong"));
        Assert.Equal((false, false), await AtAsync(["new"], changed, "right"));

        // A node vouches only for what it has hashed itself.
        async Task<(bool IsSpared, bool IsAccepted)> AtAsync(string[] secrets, User user, string password)
        {
            var node = new MemoryUsers(secrets, _ => { }, _clock).Access;
            node.SetStored([user]);
            var caller = (await node.LoginAsync("ann", Encoding.UTF8.GetBytes(password), null, voucher)).Caller;
            return (caller is not null && node.VoucherFor(caller) is null, caller is not null);
        }
    }

    [Fact]
    public async Task A_token_stands_only_for_its_user_until_it_is_revoked()
    {
        var (token, rule) = UserRules.NewToken("ci");
        _access.SetRequirePass("pw");
        _access.SetStored([Make("bot", $"on {rule}"), Ann]);

        var caller = (await LoginAsync(null, token)).Caller!;
        Assert.Equal("bot", caller.User?.Name);
        Assert.NotNull((await LoginAsync("bot", token)).Caller);
        Assert.Null((await LoginAsync("ann", token)).Caller);
        Assert.Null((await LoginAsync(null, rule.Split(':')[2])).Caller);

        _access.SetStored([Make("bot", $"on {rule} -token:ci")]);
        Assert.Null(caller.User);
    }

    [Theory]
    [InlineData("new", true)]
    [InlineData("old", true)]
    [InlineData("other", false)]
    [InlineData("", false)]
    public async Task Nodes_log_in_with_any_accepted_secret(string secret, bool isAccepted) => Assert.Equal(
        isAccepted, (await LoginAsync(User.NodeName, AccessControl.NodePasswordOf(secret))).Caller?.User is not null);

    [Fact]
    public async Task Failed_logins_throttle_one_address_and_user_for_a_while_and_are_audited()
    {
        _access.SetRequirePass("right");
        for (var attempt = 0; attempt < 20; attempt++)
        {
            Assert.Equal(default, await LoginAsync("default", "wrong"));
        }

        Assert.True((await LoginAsync("default", "right")).IsThrottled);
        Assert.NotNull((await LoginAsync("default", "right", "192.0.2.2")).Caller);
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.NotNull((await LoginAsync("default", "right")).Caller);
        Assert.Equal(new("default", "192.0.2.1", "login", "wrong credentials"), _audit.First());
        Assert.Equal("too many failed logins", _audit.Last().Refusal);
    }

    [Fact]
    public async Task The_audit_log_has_no_unknown_names_no_forged_lines_and_a_rate_limit()
    {
        await LoginAsync("a-password-in-the-wrong-field", "x");
        _access.Audit.Admin("ann", null, "DROP \"a\"\naudit: allowed");
        Assert.Equal(["-", "ann"], _audit.Select(entry => entry.User));
        Assert.Equal("DROP ?a??audit: allowed", _audit.Last().Action);

        for (var refusal = 1; refusal < 60; refusal++)
        {
            _access.Audit.Refused(null, null, "GET", "no");
        }

        _clock.Advance(TimeSpan.FromSeconds(1));
        _access.Audit.Refused(null, null, "GET", "no");
        Assert.Equal(53, _audit.Count);
        Assert.Equal("10 more requests", _audit.ElementAt(51).Action);
    }

    private ValueTask<Login> LoginAsync(string? name, string secret, string from = "192.0.2.1") =>
        _access.LoginAsync(name, Encoding.UTF8.GetBytes(secret), IPAddress.Parse(from));
}
