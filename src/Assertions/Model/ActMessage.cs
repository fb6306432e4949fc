using System.Globalization;
using System.Text;

namespace Trefoil.Assertions.Model;

/// <summary>The messages that agents sign for votes, retractions and reviews: ASCII words, separated by spaces.</summary>
/// <remarks>
/// The first word separates the kinds. A claim's signature is over 32 bytes, and each of these is longer.
/// </remarks>
internal static class ActMessage
{
    public static byte[] Of(PostedVote vote) => Ascii(
        $"trefoil.vote.v1 {vote.Id} {vote.Agent} {vote.ValuePpm} {vote.SignedAtMs}");

    public static byte[] Of(PostedRetraction retraction) => Ascii(
        $"trefoil.retraction.v1 {retraction.Id} {retraction.Agent} {retraction.SignedAtMs}");

    public static byte[] Of(PostedStep step) => Ascii(
        $"trefoil.review.v1 {step.Id} {step.Agent} {Lifecycles.NameOf(step.State)} {step.SignedAtMs}");

    private static byte[] Ascii(FormattableString text) =>
        Encoding.ASCII.GetBytes(text.ToString(CultureInfo.InvariantCulture));
}
