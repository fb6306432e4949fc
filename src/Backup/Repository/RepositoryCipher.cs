using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Trefoil.Backup.Repository;

/// <summary>Encrypts and names a repository's objects, with keys derived from its master key. Thread-safe.</summary>
internal sealed class RepositoryCipher(byte[] master)
{
    private readonly byte[] _objects = Derive(master, "trefoil objects"u8);
    private readonly byte[] _names = Derive(master, "trefoil chunk names"u8);

    /// <summary>Makes the boundaries of chunks differ between repositories.</summary>
    public ulong BoundarySalt { get; } =
        BinaryPrimitives.ReadUInt64LittleEndian(Derive(master, "trefoil chunk boundaries"u8));

    /// <summary>Whether a stored object belongs to an encrypted repository. It needs no key.</summary>
    public static bool IsSealed(string name, byte[] stored) =>
        ObjectSeal.IsSealed(IsManifest(name) ? SealedManifest.TryUnwrap(stored) : stored);

    public string HashOf(ReadOnlySpan<byte> chunk) => Convert.ToHexStringLower(HMACSHA256.HashData(_names, chunk));

    public byte[] Seal(string name, ReadOnlySpan<byte> content)
    {
        var seal = ObjectSeal.Seal(_objects, name, content);
        return IsManifest(name) ? SealedManifest.Wrap(seal) : seal;
    }

    public byte[] Open(string name, byte[] stored, string where)
    {
        var seal = !IsManifest(name) ? stored
            : SealedManifest.TryUnwrap(stored) ?? throw SealedManifest.Refusal(stored, where);
        return ObjectSeal.TryOpen(_objects, name, seal, where) ?? throw Faults.Damaged(
            where, "it fails authentication, so it was changed or comes from another name or repository");
    }

    private static bool IsManifest(string name) => name.StartsWith(Layout.Backups, StringComparison.Ordinal);

    private static byte[] Derive(byte[] master, ReadOnlySpan<byte> purpose) =>
        HKDF.Expand(HashAlgorithmName.SHA256, master, ObjectSeal.KeyBytes, purpose.ToArray());
}
