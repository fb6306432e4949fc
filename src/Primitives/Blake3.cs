using Blake3;

namespace Trefoil.Primitives;

/// <summary>BLAKE3 in its three modes, each an extendable output: the output may have any length.</summary>
/// <remarks>One-shot and single-threaded calls of the managed Blake3 package.</remarks>
internal static class Blake3
{
    /// <summary>Length of the default output, in bytes; a shorter or longer output has the same beginning.</summary>
    public const int HashSize = 32;

    /// <summary>Length of the key of <see cref="KeyedHash"/>, in bytes.</summary>
    public const int KeySize = 32;

    /// <summary>Fills <paramref name="output"/> (any length) with the hash of <paramref name="input"/>.</summary>
    public static void Hash(ReadOnlySpan<byte> input, Span<byte> output) => Hasher.Hash(input, output);

    /// <summary>The default 32-byte hash as an array.</summary>
    public static byte[] Hash(ReadOnlySpan<byte> input)
    {
        var output = new byte[HashSize];
        Hash(input, output);
        return output;
    }

    /// <summary>A message authentication code under a key of exactly <see cref="KeySize"/> bytes.</summary>
    public static void KeyedHash(ReadOnlySpan<byte> key, ReadOnlySpan<byte> input, Span<byte> output)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(key.Length, KeySize, nameof(key));
        using var hasher = Hasher.NewKeyed(key);
        hasher.Update(input);
        hasher.Finalize(output);
    }

    /// <summary>Derives a key from <paramref name="material"/>; the context is a hard-coded, globally unique text.</summary>
    public static void DeriveKey(string context, ReadOnlySpan<byte> material, Span<byte> output)
    {
        using var hasher = Hasher.NewDeriveKey(context);
        hasher.Update(material);
        hasher.Finalize(output);
    }
}
