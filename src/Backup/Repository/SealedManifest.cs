using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace Trefoil.Backup.Repository;

/// <summary>Puts a seal into the JSON that every format of a <see cref="Manifest"/> keeps.</summary>
/// <remarks>So an older release asks for a newer one, and does not call the backup damaged.</remarks>
internal static class SealedManifest
{
    private static readonly byte[] Start = Encoding.UTF8.GetBytes($"{{\"format\":{ObjectSeal.Format},\"sealed\":\"");

    public static byte[] Wrap(byte[] seal) =>
        Manifest.Frame([.. Start, .. Encoding.UTF8.GetBytes(Convert.ToBase64String(seal)), .. "\"}"u8]);

    /// <summary>The failure for a manifest that cannot be unwrapped.</summary>
    public static BackupFailure Refusal(byte[] stored, string where)
    {
        if (stored.AsSpan().IndexOf(Start) >= 0)
        {
            return Faults.Damaged(where, "its checksum does not match");
        }

        _ = Manifest.Decode(stored, where); // This throws for other damage and for a newer format.
        return Faults.Damaged(where, "it is not encrypted");
    }

    /// <summary>Null unless these are exactly the bytes that <see cref="Wrap"/> gives.</summary>
    public static byte[]? TryUnwrap(ReadOnlySpan<byte> stored)
    {
        var start = stored.IndexOf(Start);
        var rest = start < 0 ? [] : stored[(start + Start.Length)..];
        var text = rest[..Math.Max(0, rest.IndexOf((byte)'"'))];
        var buffer = new byte[text.Length];
        var isDecoded = Base64.DecodeFromUtf8(text, buffer, out _, out var length) == OperationStatus.Done;
        var seal = buffer[..length];
        return isDecoded && stored.SequenceEqual(Wrap(seal)) ? seal : null;
    }
}
