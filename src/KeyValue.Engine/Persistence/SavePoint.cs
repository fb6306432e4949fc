using System.Globalization;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>A snapshot is due once both this many seconds and this many changes have passed (<c>save</c>).</summary>
internal readonly record struct SavePoint(int Seconds, long Changes)
{
    /// <summary>Redis' defaults: 1 change in an hour, 100 in five minutes, or 10,000 in a minute.</summary>
    public static IReadOnlyList<SavePoint> Default { get; } = [new(3600, 1), new(300, 100), new(60, 10_000)];

    /// <summary>Parses any number of <c>seconds changes</c> pairs; null if the text is invalid.</summary>
    public static IReadOnlyList<SavePoint>? Parse(string text)
    {
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length % 2 != 0)
        {
            return null;
        }

        var points = new SavePoint[words.Length / 2];
        for (var i = 0; i < points.Length; i++)
        {
            if (!int.TryParse(words[2 * i], NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) || seconds < 1
                || !long.TryParse(words[(2 * i) + 1], NumberStyles.None, CultureInfo.InvariantCulture, out var changes))
            {
                return null;
            }

            points[i] = new SavePoint(seconds, changes);
        }

        return points;
    }

    /// <summary>Formats save points as <see cref="Parse"/> accepts them.</summary>
    public static string Show(IEnumerable<SavePoint> points) =>
        string.Join(' ', points.Select(point => string.Create(CultureInfo.InvariantCulture, $"{point.Seconds} {point.Changes}")));
}
