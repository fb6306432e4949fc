using System.Text;
using System.Text.RegularExpressions;
using Trefoil.Unit.Testing;

namespace Trefoil.Unit.Fuzz;

/// <summary>A parser, with what uses its result, and inputs to start from. It must not throw on any input.</summary>
/// <param name="Read">Takes one input.</param>
/// <param name="Shapes">
/// One byte per character. A part in «» may be repeated, all parts equally often, and № in it counts the repetitions.
/// That makes long input of a list, and deep input of a pair of brackets.
/// </param>
internal sealed record FuzzTarget(Action<byte[]> Read, params string[] Shapes)
{
    /// <summary>Inputs of a binary format that are taken as they are.</summary>
    public IReadOnlyList<byte[]> Examples { get; init; } = [];

    public IEnumerable<byte[]> Seeds => Shapes.Select(shape => Expand(shape, 1)).Concat(Examples);

    /// <summary>For a format that begins with a kind: each kind, followed by small numbers.</summary>
    public static IEnumerable<byte[]> Kinds(params byte[] head) =>
        from kind in Enumerable.Range(0, 32)
        from filler in Enumerable.Range(0, 2)
        select (byte[])[.. head, (byte)kind, .. Enumerable.Repeat((byte)filler, 60)];

    /// <summary>The encodings that a golden file shows in hexadecimal.</summary>
    public static IEnumerable<byte[]> FromGolden(string area, string name) =>
        Regex.Matches(Golden.Read(area, name), @"\b([0-9a-fA-F]{2}){4,}\b")
            .Select(match => Convert.FromHexString(match.Value));

    /// <summary>Each shape at depths around the parsers' limits, and at about <paramref name="bytes"/>.</summary>
    public IEnumerable<byte[]> LongAndDeep(int bytes) =>
        from shape in Shapes
        let step = Expand(shape, 2).Length - Expand(shape, 1).Length + (4 * shape.Count('№'))
        where step > 0
        from times in new[] { 60, 95, 190, 990, bytes / step }
        select Expand(shape, times);

    private static byte[] Expand(string shape, int times) => Encoding.Latin1.GetBytes(string.Concat(
        shape.Split('«', '»').SelectMany((part, i) => i % 2 == 0
            ? [part]
            : Enumerable.Range(0, times).Select(count => part.Replace("№", $"{count}")))));
}
