using Trefoil.Consensus.Membership;
using Trefoil.Wire.Peer;
using Xunit;

namespace Trefoil.Unit.Wire.Peer;

public sealed class PacketCipherTests
{
    private const long Now = 1_800_000_000;

    [Fact]
    public void The_format_is_fixed_and_fits_into_a_packet()
    {
        Assert.Equal(
            "03010101010101010101010101006B49D2000000000000011C9DDF322EF462117A50C0F408C7AFD145452C31",
            Convert.ToHexString(Cipher(1).Seal("ping"u8, Now)));
        Assert.True(PacketCipher.Overhead <= SwimLimits.SealBytes);
    }

    [Fact]
    public void A_message_opens_under_any_accepted_secret_and_only_for_its_purpose()
    {
        var message = Cipher(1).Seal("ping"u8, Now);

        Assert.Equal(CipherVerdict.Opened, new PacketCipher(["t", "", "s"], "test", Session(2)).Open(message, Now, out var payload, out _));
        Assert.Equal("ping"u8, payload);
        Assert.Equal(CipherVerdict.Invalid, Open(new(["t"], "test", Session(2)), message));
        Assert.Equal(CipherVerdict.Invalid, Open(new(["s"], "other", Session(2)), message));
    }

    [Fact]
    public void Every_changed_bit_and_every_cut_is_refused_and_leaves_no_state()
    {
        var (message, receiver) = (Cipher(1).Seal("ping"u8, Now), Cipher(2));
        for (var bit = 0; bit < message.Length * 8; bit++)
        {
            var changed = message.ToArray();
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Equal(CipherVerdict.Invalid, Open(receiver, changed));
            Assert.Equal(CipherVerdict.Invalid, Open(receiver, message[..(bit / 8)]));
        }

        Assert.Equal(0, receiver.Senders);
    }

    [Fact]
    public void Each_message_opens_once_in_any_order_within_the_window()
    {
        var (sender, receiver) = (Cipher(1), Cipher(2));
        var messages = Enumerable.Range(0, 3000).Select(_ => sender.Seal("ping"u8, Now)).ToArray();

        Assert.All([5, 3, 4, 1029, 6, 2999, 2053, 1976], i => Assert.Equal(CipherVerdict.Opened, Open(receiver, messages[i])));
        Assert.All([5, 7, 1975, 1976, 2053, 2999], i => Assert.Equal(CipherVerdict.Replayed, Open(receiver, messages[i])));
    }

    [Fact]
    public void A_restarted_sender_has_another_key_and_its_own_window()
    {
        var (before, after, receiver) = (Cipher(1).Seal(new byte[16], Now), Cipher(3).Seal(new byte[16], Now), Cipher(2));

        Assert.NotEqual(before[24..40], after[24..40]);
        Assert.All([before, after], message => Assert.Equal(CipherVerdict.Opened, Open(receiver, message)));
        Assert.Equal(CipherVerdict.Replayed, Open(receiver, before));
    }

    [Theory]
    [InlineData(300, true)]
    [InlineData(-300, true)]
    [InlineData(301, false)]
    [InlineData(-301, false)]
    public void Clocks_may_differ_by_five_minutes(long skew, bool opens)
    {
        var verdict = Cipher(2).Open(Cipher(1).Seal("ping"u8, Now), Now + skew, out _, out var age);

        Assert.Equal((opens ? CipherVerdict.Opened : CipherVerdict.Stale, skew), (verdict, age));
    }

    [Fact]
    public void A_sender_is_forgotten_only_after_its_messages_are_stale()
    {
        var (message, receiver) = (Cipher(1).Seal([], Now), Cipher(2));
        Open(receiver, message);

        Open(receiver, Cipher(3).Seal([], Now + 300), Now + 300);
        Assert.Equal(CipherVerdict.Replayed, Open(receiver, message, Now + 300));

        Open(receiver, Cipher(4).Seal([], Now + 1000), Now + 1000);
        Assert.Equal((CipherVerdict.Stale, 1), (Open(receiver, message, Now + 1000), receiver.Senders));
    }

    private static byte[] Session(byte number) => [.. Enumerable.Repeat(number, PacketCipher.SessionBytes)];

    private static PacketCipher Cipher(byte session) => new(["s"], "test", Session(session));

    private static CipherVerdict Open(PacketCipher cipher, byte[] message, long now = Now) => cipher.Open(message, now, out _, out _);
}
