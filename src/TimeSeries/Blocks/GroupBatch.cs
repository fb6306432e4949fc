namespace Trefoil.TimeSeries.Blocks;

/// <summary>Compressed rows with their versions, as nodes copy them and the WAL holds them, from feature level
/// 4.</summary>
/// <remarks>
/// The <see cref="Marker"/>, then groups to the end. A group is the key of its series and its fields, each with its
/// length and empty if it is that of the group before, then its body. The fields are laid out as in a
/// <see cref="Model.PointBatch"/>. The body is the number of rows and their times, and for each field: the number of
/// values, their rows unless all have one, a <see cref="BlockColumn"/>, and a flag that says whether the versions are
/// those of the field before. If not, they follow as in a <see cref="VersionBlock"/>.
/// </remarks>
internal static class GroupBatch
{
    /// <summary>
    /// A batch ends with the group that brings it to this weight, and only a single row may weigh more. It bounds the
    /// memory that a batch unpacks to, and the time for which it holds up other writes.
    /// </summary>
    public const int MaxWeight = 32 << 10;

    /// <summary>What a group weighs beside its rows.</summary>
    public const int GroupWeight = 32;

    private const int TextBytesPerValue = 16;

    /// <summary>No batch of points begins so: a node that knows no groups refuses them as malformed.</summary>
    public static ReadOnlySpan<byte> Marker => [0, 0, 0, 0, 0, 0, 0, 0];

    public static bool Is(ReadOnlySpan<byte> bytes) => bytes.StartsWith(Marker);

    /// <summary>The work that rows take, counted in values.</summary>
    public static long WeightOf(RowGroup rows, int start, int end) =>
        ((long)(end - start) * rows.Columns.Count) + (rows.TextBytes(start, end) / TextBytesPerValue);
}
