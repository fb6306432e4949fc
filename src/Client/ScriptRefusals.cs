using System.Text;
using System.Text.RegularExpressions;

namespace Trefoil.Client;

/// <summary>Tells a refusal to run a script from an error that the script returned.</summary>
/// <remarks>
/// A script may write and then return <c>TRYAGAIN later</c>. So the code is not enough: only the exact words of a node
/// or of this client count.
/// </remarks>
internal static partial class ScriptRefusals
{
    public static bool SaysNotRun(ReadOnlySpan<byte> reply) =>
        ClientErrors.SaysNotRun(reply) && Refusals().IsMatch(Encoding.Latin1.GetString(reply));

    public static bool IsRedirect(ReadOnlySpan<byte> reply, int slot) =>
        Redirect.Parse(reply, new("", 0))?.Slot == slot;

    [GeneratedRegex("""
        ^-( CLUSTERDOWN\ (Hash\ slot\ not\ served | no\ node\ is\ known\ to\ serve\ slot\ \d+
                | The\ cluster\ is\ down(\ and\ only\ accepts\ read\ commands)?)
            | TRYAGAIN\ (Hash\ slot\ \d+\ is\ changing\ its\ owner
                | Multiple\ keys\ request\ during\ rehashing\ of\ slot)
            | UNREACHABLE\ (not\ connected | \S+:\d+:\ .*) )\r\n
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Refusals();
}
