using System.Numerics;
using System.Text;

namespace Trefoil.Storage.Files;

/// <summary>The magic at the start of a file: letters, then the format's version in decimal digits.</summary>
internal static class FormatTag
{
    /// <summary>The tag that <paramref name="bytes"/> start with, if it is a later version; otherwise null.</summary>
    /// <remarks>
    /// No checksum covers the tag, so a tag that is one bit away from the current one counts as damage. A new format
    /// must not take such a number: after 1 these are 3, 5 and 9.
    /// </remarks>
    public static string? Newer(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> current)
    {
        if (bytes.Length < current.Length || bytes[..current.Length].SequenceCompareTo(current) <= 0)
        {
            return null;
        }

        var differingBits = 0;
        for (var i = 0; i < current.Length; i++)
        {
            if (bytes[i] != current[i] && !(char.IsAsciiDigit((char)bytes[i]) && char.IsAsciiDigit((char)current[i])))
            {
                return null;
            }

            differingBits += BitOperations.PopCount((uint)(bytes[i] ^ current[i]));
        }

        return differingBits > 1 ? Encoding.ASCII.GetString(bytes[..current.Length]) : null;
    }
}
