using System.Text;

namespace Trefoil.Assertions.Model;

/// <summary>Gives equal bytes for numbers that differ only in type, and on request for texts that differ only in
/// Unicode form, case or white space. References name subjects, so they stay as they are.</summary>
internal static class NormalForm
{
    public static ReadOnlyMemory<byte> Of(ClaimObject value, bool normalizesText) => value.Kind switch
    {
        ObjectKind.Text when normalizesText => OfText(value.AsText.ToString()),
        ObjectKind.Number when FitsInteger(value.AsNumber) => ClaimObject.Integer((long)value.AsNumber).Canonical,
        _ => value.Canonical,
    };

    private static bool FitsInteger(double number) =>
        double.IsInteger(number) && number is >= long.MinValue and < -(double)long.MinValue;

    private static byte[] OfText(string text)
    {
        var spaced = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        var caseless = Ascii.IsValid(spaced) ? spaced.ToLowerInvariant() : CaselessText.Of(spaced);
        return [(byte)ObjectKind.Text, .. Encoding.UTF8.GetBytes(caseless)];
    }
}
