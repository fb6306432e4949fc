using System.Globalization;
using Trefoil.Backup.Stores;

namespace Trefoil.Backup.Repository;

/// <summary>The names of a repository's objects. An object with any other name is never read or removed.</summary>
internal static class Layout
{
    public const string Backups = "backups/";
    public const string Chunks = "chunks/";
    public const string Archive = "archive/";
    public const string Index = "index/";
    public const string Locks = "locks/";
    public const string Keys = "encryption/";
    public const string Identity = "identity/";
    public const string Receipts = "receipts/";

    /// <summary>Below it, the name of each object that a verify has found damaged.</summary>
    public const string Findings = "damaged/";

    /// <summary>
    /// Marks an encrypted repository. Releases up to 0.4 take it for a prune that runs until the year 9999, and so
    /// write no plain backup there.
    /// </summary>
    public const string Fence = Locks + "prune-encrypted-253402214400000";

    /// <summary>The segments of one folder, which is one page of an S3 listing.</summary>
    public const int BlockSegments = 1000;

    private const string Json = ".json";

    public static string Where(IObjectStore store, string name) => $"{store.Location.TrimEnd('/')}/{name}";

    public static string Key(long generation) => $"{Keys}{generation:D9}";

    public static string Manifest(string id) => Backups + id + Json;

    public static string Chunk(string hash) => $"{Chunks}{hash[..2]}/{hash}";

    public static string Block(string cluster, long block) => $"{Archive}{cluster}/{block:D9}/";

    public static string Segment(string cluster, long sequence) =>
        $"{Block(cluster, sequence / BlockSegments)}{sequence:D12}";

    /// <summary>An empty object that says that a block was begun, so that the newest is found with a short listing.</summary>
    public static string Marker(string cluster, long block) => $"{Index}{cluster}/{block:D9}";

    /// <summary>These objects are never read: their names say everything.</summary>
    public static bool IsMark(string name) =>
        name[..(name.IndexOf('/') + 1)] is Locks or Index or Identity or Receipts or Findings;

    public static bool IsHash(string? text) => IsHex(text, 64);

    public static bool IsClusterId(string? text) => IsHex(text, 32);

    public static string? IdOf(string name) =>
        name.EndsWith(Json, StringComparison.Ordinal) && name[Backups.Length..^Json.Length] is [>= '0' and <= '9', ..] id
        && id.All(letter => char.IsAsciiDigit(letter) || letter is 'T' or 'Z' or '-') ? id : null;

    public static long? KeyOf(string name) =>
        Number(name[Keys.Length..]) is { } generation && name == Key(generation) ? generation : null;

    public static string? HashOf(string name) =>
        name.Split('/') is [_, _, var hash] && IsHash(hash) && name == Chunk(hash) ? hash : null;

    public static (string Cluster, long Number)? SegmentOf(string name) =>
        name.Split('/') is [_, var cluster, _, var last] && IsClusterId(cluster) && Number(last) is { } sequence
        && name == Segment(cluster, sequence) ? (cluster, sequence) : null;

    public static (string Cluster, long Number)? MarkerOf(string name) =>
        name.Split('/') is [_, var cluster, var last] && IsClusterId(cluster) && Number(last) is { } block
            ? (cluster, block) : null;

    public static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static bool IsHex(string? text, int length) => text?.Length == length && text.All(char.IsAsciiHexDigitLower);
}
