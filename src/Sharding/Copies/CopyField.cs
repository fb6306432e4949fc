using System.Globalization;

namespace Trefoil.Sharding.Copies;

/// <summary>The field of TREFOIL.PEER in which a node reports the copies that it lacks: a line each, split by tabs.</summary>
internal static class CopyField
{
    public const string Name = "copies";

    public static string Write(IEnumerable<CopyProgress> copies) => string.Join('\n', copies.Select(copy => string.Create(
        CultureInfo.InvariantCulture,
        $"{copy.Model}\t{Plain(copy.Step)}\t{copy.DoneBytes}\t{copy.TotalBytes}\t{copy.BytesPerSecond}\t{Plain(copy.Obstacle)}")));

    /// <summary>A line that cannot be read still shows that a copy is missing.</summary>
    public static IReadOnlyList<CopyProgress> Read(string? text) =>
    [
        .. (text ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line =>
            line.Split('\t') is [var model, var step, var done, var total, var rate, var obstacle, ..]
                ? new CopyProgress(
                    Plain(model), Plain(step), Number(done), Number(total), Number(rate),
                    obstacle.Length == 0 ? null : Plain(obstacle))
                : new CopyProgress("data", "copying", 0, 0, 0, null)),
    ];

    private static string Plain(string? text) => string.Concat((text ?? "").Select(each => char.IsControl(each) ? ' ' : each));

    private static long Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
