using System.Globalization;

namespace Trefoil.Storage.Files;

/// <summary>A segment that its log has dropped, and that stays for an archive. Its name gives its records.</summary>
internal readonly record struct HeldSegment(ulong FirstLsn, ulong LastLsn)
{
    private const string Extension = ".held";
    private const int Digits = 16;

    public string Name => string.Create(CultureInfo.InvariantCulture, $"{FirstLsn:x16}-{LastLsn:x16}{Extension}");

    /// <summary>Those in a directory, oldest first.</summary>
    public static IEnumerable<HeldSegment> In(IDisk disk, string directory) =>
        disk.List(directory).Select(TryParse).OfType<HeldSegment>();

    public bool Has(ulong lsn) => FirstLsn <= lsn && lsn <= LastLsn;

    private static HeldSegment? TryParse(string name) =>
        name.Length > 2 * Digits && TryRead(name, 0, out var first) && TryRead(name, Digits + 1, out var last)
        && new HeldSegment(first, last) is var segment && segment.Name == name
            ? segment
            : null;

    private static bool TryRead(string name, int start, out ulong lsn) => ulong.TryParse(
        name.AsSpan(start, Digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out lsn);
}
