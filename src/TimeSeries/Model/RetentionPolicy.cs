using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Model;

/// <summary>How long the points of a database are kept; each policy of a database has points of its own.</summary>
/// <param name="Name">Unique in its database.</param>
/// <param name="DurationNs">Points older than this are gone; 0 keeps them for ever.</param>
/// <param name="ShardGroupDurationNs">Kept for clients that ask for it; nothing here follows from it.</param>
/// <param name="Replicas">The same.</param>
internal sealed record RetentionPolicy(string Name, long DurationNs = 0, long ShardGroupDurationNs = RetentionPolicy.WeekNs, int Replicas = 1)
{
    /// <summary>What a new database has: for ever.</summary>
    public const string DefaultName = "autogen";

    /// <summary>Seven days.</summary>
    public const long WeekNs = 7 * 24 * HourNs;

    /// <summary>The shortest duration other than for ever.</summary>
    public const long HourNs = 3_600_000_000_000;

    private const int MaxName = 1 << 20;

    /// <summary>Whether there are points that this one keeps and the other does not.</summary>
    internal bool KeepsLongerThan(RetentionPolicy other) => other.DurationNs != 0 && (DurationNs == 0 || DurationNs > other.DurationNs);

    /// <summary>Appends it, as it is on disk and between nodes.</summary>
    internal void Write(ByteWriter writer)
    {
        writer.Text(Name);
        writer.UInt64((ulong)DurationNs);
        writer.UInt64((ulong)ShardGroupDurationNs);
        writer.UInt32((uint)Replicas);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    internal static RetentionPolicy Read(ref ByteReader reader) =>
        new(reader.Text(MaxName), (long)reader.UInt64(), (long)reader.UInt64(), (int)reader.UInt32());
}
