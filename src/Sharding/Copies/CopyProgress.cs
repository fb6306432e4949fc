namespace Trefoil.Sharding.Copies;

/// <summary>A copy that a node lacks and is regaining, as operators see it.</summary>
/// <param name="Model"><c>keys</c>, <c>claims</c> or <c>points</c>.</param>
/// <param name="Step">What is being done, in a few words, such as "copying 12 of 64 ranges".</param>
/// <param name="DoneBytes">What has arrived.</param>
/// <param name="TotalBytes">An estimate of the whole; 0 if it is unknown.</param>
/// <param name="BytesPerSecond">The rate of the last few seconds.</param>
/// <param name="Obstacle">Why the copy makes no progress, and the remedy; null while it does.</param>
internal sealed record CopyProgress(
    string Model, string Step, long DoneBytes, long TotalBytes, long BytesPerSecond, string? Obstacle)
{
    public const string Keys = "keys", Claims = "claims", Points = "points";

    /// <summary>All that a node reports until every data model has started.</summary>
    public static readonly CopyProgress Starting = new("data", "opening its stores", 0, 0, 0, null);

    /// <summary>Null if the total is unknown or nothing arrives.</summary>
    public TimeSpan? Remaining => TotalBytes > DoneBytes && BytesPerSecond > 0
        ? TimeSpan.FromSeconds(Math.Min(Math.Ceiling((double)(TotalBytes - DoneBytes) / BytesPerSecond), int.MaxValue))
        : null;
}
