using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>A group's read position, as an ID and a count of entries ever added, by Valkey's rules.</summary>
/// <remarks>An arbitrary SETID or a deletion ahead of the group makes the count unknown until the ID implies
/// it.</remarks>
internal readonly record struct GroupProgress(StreamId LastId, long EntriesRead)
{
    public static GroupProgress Of(StreamGroup group) => new(group.LastId, group.EntriesRead);

    /// <summary>The progress after the next entry is delivered.</summary>
    public GroupProgress After(StreamValue stream, StreamId id) =>
        new(id, IsCountValid(stream) && LastId >= stream.FirstId ? EntriesRead + 1 : AddedUpTo(stream, id));

    /// <summary>The number of entries that the group has yet to read; null if unknown.</summary>
    public long? Lag(StreamValue stream)
    {
        var read = stream.EntriesAdded > 0 && IsCountValid(stream) ? EntriesRead : AddedUpTo(stream, LastId);
        return read == StreamGroup.Unknown ? null : stream.EntriesAdded - read;
    }

    /// <summary>The count is known, and nothing ahead of the group was deleted.</summary>
    private bool IsCountValid(StreamValue stream) => EntriesRead != StreamGroup.Unknown
        && (stream.Length == 0 || stream.MaxDeletedId == StreamId.Min || stream.MaxDeletedId < LastId);

    /// <summary>How many entries were added up to an ID. That is known only at the ends of the stream.</summary>
    private static long AddedUpTo(StreamValue stream, StreamId id)
    {
        if (stream.EntriesAdded == 0 || id == stream.LastId || (stream.Length == 0 && id < stream.LastId))
        {
            return stream.EntriesAdded;
        }

        var hasGaps = stream.MaxDeletedId >= stream.FirstId || (id != StreamId.Min && id < stream.MaxDeletedId);
        return hasGaps || id > stream.FirstId
            ? StreamGroup.Unknown
            : stream.EntriesAdded - stream.Length + (id == stream.FirstId ? 1 : 0);
    }
}
