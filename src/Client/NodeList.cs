using System.Globalization;

namespace Trefoil.Client;

/// <summary>Reads a reply to CLUSTER NODES, which has addresses under every endpoint type.</summary>
internal static class NodeList
{
    /// <summary>The host that a redirect without one means; null if the list does not say.</summary>
    public static string? HostOf(string nodes, Redirect redirect)
    {
        // id ip:port@bus flags primary ping pong epoch link slots...
        var lines = nodes.Split('\n').Select(line => line.Split(' ')).Where(line => line.Length >= 8).ToList();
        var words = lines.SelectMany(line => line[8..]).ToHashSet();
        var target = (redirect.Ask ? lines.Find(line => words.Contains($"[{redirect.Slot}->-{line[0]}]")) : null)
            ?? lines.Find(line => line[8..].Any(range => Covers(range, redirect.Slot)));
        var address = target?[1].Split('@')[0];
        var port = $":{redirect.Target.Port}";
        return address?.EndsWith(port, StringComparison.Ordinal) == true ? address[..^port.Length] : null;
    }

    private static bool Covers(string range, int slot) =>
        range.Split('-') is var ends && Number(ends[0]) <= slot && slot <= Number(ends[^1]);

    private static int? Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
