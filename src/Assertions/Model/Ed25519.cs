using Rfc8032 = Org.BouncyCastle.Math.EC.Rfc8032.Ed25519;

namespace Trefoil.Assertions.Model;

/// <summary>What came of checking a signature.</summary>
internal enum SignatureCheck
{
    Valid,

    /// <summary>Not a signature of this key over this message; also for a key that is no point of the curve.</summary>
    Wrong,
}

/// <summary>Ed25519 (RFC 8032), pure, by BouncyCastle: signatures of agents over ids.</summary>
/// <remarks>Thread-safe. Signatures of small-order keys, which anyone can forge, are never valid.</remarks>
internal static class Ed25519
{
    /// <summary>Length of a signature, in bytes.</summary>
    public const int SignatureSize = 64;

    /// <summary>Length of a private key (the seed of RFC 8032), in bytes.</summary>
    public const int SeedSize = 32;

    // The y coordinates of the eight points of small order: 0, 1, p - 1, two of order 8, and 0 and 1 as p and p + 1.
    private static readonly AgentKey[] SmallOrder =
    [
        AgentKey.Parse("0000000000000000000000000000000000000000000000000000000000000000"),
        AgentKey.Parse("0100000000000000000000000000000000000000000000000000000000000000"),
        AgentKey.Parse("ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f"),
        AgentKey.Parse("26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05"),
        AgentKey.Parse("c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a"),
        AgentKey.Parse("edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f"),
        AgentKey.Parse("eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f"),
    ];

    /// <summary>Checks an agent's signature over an id.</summary>
    public static SignatureCheck Verify(AgentKey agent, ReadOnlySpan<byte> signature, AssertionId id)
    {
        Span<byte> message = stackalloc byte[AssertionId.Size];
        id.Write(message);
        return Verify(agent, signature, message);
    }

    /// <summary>As <see cref="Verify(AgentKey, ReadOnlySpan{byte}, AssertionId)"/>; null if it is the agent's, else what to tell whoever sent it.</summary>
    public static Invalid? Check(AgentKey agent, ReadOnlySpan<byte> signature, AssertionId id) =>
        Verify(agent, signature, id) == SignatureCheck.Valid ? null : Refusal(agent, $"id {id}");

    /// <summary>What to tell whoever sent a wrong signature over <paramref name="what"/>.</summary>
    internal static Invalid Refusal(AgentKey agent, string what) => IsSmallOrder(agent)
        ? new Invalid(InvalidCodes.SignatureWrong, "/agent",
            $"{agent} is a small-order Ed25519 key, whose signatures anyone can forge; generate a new key pair")
        : new Invalid(InvalidCodes.SignatureWrong, "/signature", $"it is not a signature of agent {agent} over {what}");

    /// <summary>Checks a signature over any message.</summary>
    public static SignatureCheck Verify(AgentKey agent, ReadOnlySpan<byte> signature, ReadOnlySpan<byte> message)
    {
        return signature.Length == SignatureSize
            && Rfc8032.Verify(signature.ToArray(), 0, agent.ToArray(), 0, message.ToArray(), 0, message.Length)
            ? SignatureCheck.Valid
            : SignatureCheck.Wrong;
    }

    /// <summary>Signs an id, as tools do.</summary>
    /// <param name="seed">The private key: <see cref="SeedSize"/> random bytes.</param>
    /// <param name="id">What is signed.</param>
    public static byte[] Sign(ReadOnlySpan<byte> seed, AssertionId id)
    {
        Span<byte> message = stackalloc byte[AssertionId.Size];
        id.Write(message);
        return Sign(seed, message);
    }

    /// <summary>Signs any message.</summary>
    public static byte[] Sign(ReadOnlySpan<byte> seed, ReadOnlySpan<byte> message)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(seed.Length, SeedSize, nameof(seed));
        var signature = new byte[SignatureSize];
        Rfc8032.Sign(seed.ToArray(), 0, message.ToArray(), 0, message.Length, signature, 0);
        return signature;
    }

    /// <summary>The public key of a private one.</summary>
    public static AgentKey PublicKeyOf(ReadOnlySpan<byte> seed)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(seed.Length, SeedSize, nameof(seed));
        Span<byte> key = stackalloc byte[AgentKey.Size];
        Rfc8032.GeneratePublicKey(seed, key);
        return AgentKey.Read(key);
    }

    /// <summary>True for every encoding of a small-order point except <see cref="AgentKey.Anonymous"/>.</summary>
    internal static bool IsSmallOrder(AgentKey agent)
    {
        Span<byte> y = stackalloc byte[AgentKey.Size];
        agent.Write(y);
        y[^1] &= 0x7F; // The top bit is the sign of x.
        return !agent.IsAnonymous && SmallOrder.Contains(AgentKey.Read(y));
    }
}
