using System.Text.Json;
using System.Text.Json.Serialization;
using Trefoil.Backup.Models;
using Trefoil.Primitives;

namespace Trefoil.Backup.Repository;

/// <summary>One object of a cluster's archive.</summary>
/// <remarks>
/// An <see cref="Envelope"/> around <see cref="Records"/>: the header as JSON, then for each of its tracks one record
/// that is the run of that model's changes.
/// </remarks>
internal sealed record Segment(SegmentHeader Header, IReadOnlyList<ReadOnlyMemory<byte>> Changes)
{
    public static Segment Decode(byte[] stored, string where)
    {
        try
        {
            ReadOnlyMemory<byte>[] records = [.. Records.Split(Envelope.Open(stored, where), where)];
            return records is [var first, .. var changes]
                && JsonSerializer.Deserialize(first.Span, RepositoryJson.Default.SegmentHeader) is { } header
                && header.Tracks.Count == changes.Length && header.Tracks.All(track => track is not null)
                ? new(header, changes) : throw new JsonException();
        }
        catch (JsonException)
        {
            throw Faults.Damaged(where, "it is not a segment");
        }
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var header = JsonSerializer.SerializeToUtf8Bytes(Header, RepositoryJson.Default.SegmentHeader);
        var writer = new ByteWriter(header.Length + Changes.Sum(run => run.Length + 8) + 8);
        writer.Bytes(header);
        foreach (var run in Changes)
        {
            writer.Bytes(run.Span);
        }

        return Envelope.Seal(writer.Written);
    }

    public ReadOnlyMemory<byte> ChangesOf(string model) =>
        Changes.Where((_, index) => Header.Tracks[index].Model == model).FirstOrDefault();
}

/// <summary>All that an archiver needs to go on after this segment.</summary>
/// <param name="ClusterId">Whose changes these are.</param>
/// <param name="Sequence">Counts from 1 without holes.</param>
/// <param name="Previous">The checksum of the segment before; null if there is none, or it was damaged.</param>
/// <param name="WrittenMs">By the cluster's clocks.</param>
/// <param name="IsStop">The archiver stopped after this segment.</param>
/// <param name="Tracks">One for each model that was ever archived.</param>
internal sealed record SegmentHeader(
    string ClusterId, long Sequence, string? Previous, long WrittenMs, bool IsStop, IReadOnlyList<Track> Tracks)
{
    /// <summary>The cluster was a standby or sealed, so no standby may begin with it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPassive { get; init; }

    /// <summary>Null up to release 0.5.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Term? Term { get; init; }

    /// <summary>If the cluster was a follower at <see cref="ThroughMs"/>: the time of the data that it had then.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? AppliedMs { get; init; }

    /// <summary>The archive has every write that was acknowledged up to this time, also by a standby's source.</summary>
    public long DataMs() => AppliedMs ?? ThroughMs();

    public Track? TrackOf(string model) => Tracks.FirstOrDefault(track => track.Model == model);

    /// <summary>The time up to which all models are archived.</summary>
    public long ThroughMs() => Tracks.Where(track => track.IsOn).Select(track => track.ThroughMs).DefaultIfEmpty().Min();

    public IEnumerable<TrackGap> Gaps() => Tracks.Where(track => track.IsOn).Select(track => track.Gap).OfType<TrackGap>();
}

/// <summary>A period in which a cluster had one lineage. The segment before its first names the term before.</summary>
/// <param name="Lineage">As it was seen last.</param>
/// <param name="FromMs">When it was seen first; 0 for the first term.</param>
/// <param name="ToMs">When it was seen last.</param>
/// <param name="Sequence">Its first segment.</param>
internal sealed record Term(Lineage Lineage, long FromMs, long ToMs, long Sequence);

/// <summary>Where the archive of one model stands after a segment.</summary>
/// <param name="Model">Its name.</param>
/// <param name="IsOn">The cluster still runs it.</param>
/// <param name="Cursor">Where the next read starts; empty before the first.</param>
/// <param name="ThroughMs">Every change up to this time is in this segment, an earlier one or a gap.</param>
/// <param name="Gap">The newest gap. The segment before its own names the one before.</param>
internal sealed record Track(string Model, bool IsOn, byte[] Cursor, long ThroughMs, TrackGap? Gap);

/// <summary>Changes between two times may be missing. The time before archiving began is a gap from 0.</summary>
/// <param name="FromMs">The last time that can be restored from an earlier backup.</param>
/// <param name="ToMs">A backup that begins at this time or later covers the gap.</param>
/// <param name="Reason">For people.</param>
/// <param name="Sequence">The first segment after the gap.</param>
internal sealed record TrackGap(long FromMs, long ToMs, string Reason, long Sequence)
{
    public bool IsCoveredBy(BackupSummary? backup) => ToMs <= backup?.BeginMs;

    public string Describe(string model) => FromMs == 0
        ? $"the archive of {model} begins only at {UnixTime.Text(ToMs)}"
        : $"the archive of {model} has a gap from {UnixTime.Text(FromMs)} to {UnixTime.Text(ToMs)} ({Reason})";
}
