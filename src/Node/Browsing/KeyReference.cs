using System.Globalization;
using System.Security.Cryptography;
using Trefoil.Assertions.Engine;
using Trefoil.Primitives;

namespace Trefoil.Node.Browsing;

/// <summary>Names a key that is too long for a URL, by a cursor shortly before it and its SHA-256.</summary>
internal static class KeyReference
{
    public static string Write(CallerKeys keys, ReadOnlySpan<byte> key, ScanCursor before) =>
        $"{Math.Max(before.Value, keys.IsStandalone ? 0 : ScanCursor.At(HashSlot.Of(key)).Value)}-{DigestOf(key)}";

    /// <summary>The key; null if it is gone.</summary>
    public static async Task<ReadOnlyMemory<byte>?> FindAsync(CallerKeys keys, string reference)
    {
        if (reference.Split('-') is not [var place, { Length: 64 } digest]
            || !ulong.TryParse(place, NumberStyles.None, CultureInfo.InvariantCulture, out var value)
            || new ScanCursor(value) is not { IsEnd: false } start)
        {
            throw new KeyProblem(RefusalCodes.BadParameter, "invalid ref: use the ref field of a listed key");
        }

        keys.Require("scan");
        var cursor = start;
        for (var step = 0;
            step < KeyListing.MaxSteps && !cursor.IsEnd && (keys.IsStandalone || cursor.Slot == start.Slot);
            step++)
        {
            (var names, cursor) = await keys.ScanAsync(cursor, [(byte)'*'], KeyListing.Step);
            if (names.FindIndex(name => name.Length > KeyJson.MaxKeyBytes && DigestOf(name.Span) == digest) is >= 0 and var at)
            {
                return names[at];
            }
        }

        return null;
    }

    private static string DigestOf(ReadOnlySpan<byte> key) => Convert.ToHexStringLower(SHA256.HashData(key));
}
