using System.Security.Cryptography;
using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>The user's key, which opens a key object. No message shows any part of it.</summary>
internal sealed class RepositoryKey(byte[] bytes, string path)
{
    private const int Digits = 2 * ObjectSeal.KeyBytes;

    /// <summary>A longer file is not read to its end, which a device may not have.</summary>
    private const int MaxCharacters = 4096;

    public ReadOnlySpan<byte> Bytes => bytes;

    /// <summary>The file that it came from, for messages.</summary>
    public string Path => path;

    /// <summary>Reads 64 hexadecimal digits. White space around them and a byte order mark are allowed.</summary>
    public static RepositoryKey Read(string path)
    {
        var shown = ObjectStores.Printable(path);
        var text = TextOf(path, shown);
        var digits = text.Trim();
        var problem =
            text.Length > MaxCharacters ? "is too long"
            : digits.Length == 0 ? "is empty"
            : digits.Contains('\n', StringComparison.Ordinal) ? "has several lines"
            : !digits.All(char.IsAsciiHexDigit) ? "has a character that is not a hexadecimal digit"
            : digits.Length != Digits ? $"has {digits.Length} digits"
            : null;
        return problem is null
            ? new(Convert.FromHexString(digits), shown)
            : throw Faults.Misconfigured(
                $"The key file '{shown}' {problem}. It must hold {Digits} hexadecimal digits, "
                + "as 'openssl rand -hex 32' prints them.");
    }

    public bool IsSameAs(RepositoryKey other) => CryptographicOperations.FixedTimeEquals(Bytes, other.Bytes);

    private static string TextOf(string path, string shown)
    {
        try
        {
            using var reader = new StreamReader(path);
            var buffer = new char[MaxCharacters + 1];
            return new(buffer, 0, reader.ReadBlock(buffer));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            var mayBeTheKey = path.Count(char.IsAsciiHexDigit) >= Digits / 2
                && path.Trim().All(char.IsAsciiLetterOrDigit);
            if (mayBeTheKey)
            {
                throw Faults.Misconfigured("The key file cannot be read. Pass the path of a file, and not the key.");
            }

            var reason = error switch
            {
                FileNotFoundException or DirectoryNotFoundException or ArgumentException =>
                    "does not exist. Check the path",
                _ when Directory.Exists(path) => "is a directory. Pass the file in it",
                UnauthorizedAccessException => "cannot be read: permission denied. Check its owner and mode",
                _ => $"cannot be read: {ObjectStores.Printable(error.Message).TrimEnd('.')}",
            };
            throw Faults.Misconfigured($"The key file '{shown}' {reason}.");
        }
    }
}
