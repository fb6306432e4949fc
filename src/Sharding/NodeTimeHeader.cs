using System.Globalization;

namespace Trefoil.Sharding;

/// <summary>The HTTP header with which a node tells a backup its Unix time, and whether other nodes dispute it.</summary>
internal static class NodeTimeHeader
{
    public const string Name = "X-Trefoil-Time";
    public const string Confirmed = "confirmed";

    public static string ValueOf(DateTimeOffset now, bool isConfirmed) => string.Create(
        CultureInfo.InvariantCulture, $"{now.ToUnixTimeMilliseconds()} {(isConfirmed ? Confirmed : "doubted")}");
}
