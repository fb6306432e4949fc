using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Trefoil.Http;

/// <summary>What a request logs in with. Not a record, whose text would show the secret.</summary>
/// <param name="name">Null for a token, or for the password of the default user.</param>
/// <param name="secret">The password or token.</param>
internal sealed class Credentials(string? name, byte[] secret)
{
    public string? Name => name;

    public byte[] Secret => secret;

    /// <summary>Tells these credentials from others without holding the secret.</summary>
    public string Digest =>
        field ??= Convert.ToBase64String(SHA256.HashData([.. Encoding.UTF8.GetBytes($"{name?.Length}:{name}"), .. secret]));

    public static string Basic(string name, string password) =>
        "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{password}"));

    /// <summary>The Authorization header, or its equivalent for InfluxDB's <c>u</c> and <c>p</c>; empty if none.</summary>
    public static string TextOf(HttpRequest request, bool isInflux) =>
        isInflux && request.QueryString.HasValue && request.Query["p"] is [{ Length: > 0 } password]
            ? $"Token {request.Query["u"]}:{password}"
            : request.Headers.Authorization.ToString();

    /// <summary>Null if the text is empty or malformed.</summary>
    public static Credentials? Read(string text, bool isInflux)
    {
        if (text.Split(' ', 2) is not [var scheme, { Length: > 0 } value])
        {
            return null;
        }

        var bytes = Encoding.UTF8.GetBytes(value.TrimStart(' '));
        return scheme.ToUpperInvariant() switch
        {
            "BEARER" => new(null, bytes),
            "TOKEN" when isInflux => Pair(bytes) ?? new(null, bytes),
            "BASIC" when Convert.TryFromBase64String(value, bytes, out var length) => Pair(bytes.AsSpan(0, length)),
            _ => null,
        };
    }

    /// <summary>Clients of InfluxDB 3 send <c>user:password</c> as a bearer token. Null unless it looks so.</summary>
    public Credentials? AsPair() => name is null && Pair(secret) is { Name: not null } pair ? pair : null;

    private static Credentials? Pair(ReadOnlySpan<byte> text) => text.IndexOf((byte)':') is >= 0 and var colon
        ? new(colon == 0 ? null : Encoding.UTF8.GetString(text[..colon]), text[(colon + 1)..].ToArray())
        : null;
}
