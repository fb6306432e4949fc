using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>One node's reply, streamed by group. Tracks what to request from others if the rest is lost.</summary>
internal sealed class Lane(NodeId node, Messages.Question question, PartStream stream, Budget budget) : IDisposable
{
    private readonly List<GatheredSource> _sources = [];
    private readonly Lease _memory = new(budget);
    private Group? _next;
    private long _progress = long.MinValue;
    private bool _hasEnded;

    public NodeId Node => node;

    public IReadOnlyList<uint> Shards => question.Shards;

    public PartStream Stream => stream;

    public bool HasBegun { get; private set; }

    /// <summary>The group that is arriving or waiting to be taken; null before the first and after the last.</summary>
    public Group? Group { get; private set; }

    /// <summary>True if the group has arrived completely, or no group is left.</summary>
    public bool IsWhole => _hasEnded || _next is not null;

    /// <summary>The <see cref="RowTable.Order"/> up to which all points of the group are here.</summary>
    public long Through => IsWhole ? long.MaxValue : _progress;

    /// <summary>The query for everything not yet taken, on the same shards.</summary>
    public Messages.Question Rest()
    {
        var rest = question.Clone();
        if (Group is not null)
        {
            _ = rest.Groups.Descending ? rest.Groups.Last = QueryMessages.Of(Group)
                : rest.Groups.First = QueryMessages.Of(Group);
        }

        return rest;
    }

    public void Take(Part part)
    {
        HasBegun = true;
        switch (part)
        {
            case Part.Begin begin:
                var group = new Group(begin.Measurement, [.. question.Groups.Tags.Zip(begin.Values, (key, value) => new Tag(key, value))]);
                (Group, _next) = Group is null ? (group, null) : (Group, group);
                break;
            case Part.Sums sums:
                Add(new GatheredSource(sums, budget));
                break;
            case Part.Rows rows:
                Add(new GatheredSource(rows));
                break;
            case Part.Progress progress:
                _progress = RowTable.Order(progress.Time, question.Groups.Descending);
                break;
            case Part.Tagged tagged:
                budget.Hold(128 + GatheredSource.BytesOf(tagged.Tags));
                break;
            case Part.Schema schema:
                budget.Hold(256 * (4L + schema.Fields.Count + schema.TagKeys.Count));
                break;
            case Part.End:
                _hasEnded = true;
                break;
        }
    }

    /// <summary>Takes a time span of the group. After the last span, advances to the next group.</summary>
    public List<GatheredSource> TakeGroup(long after, long through)
    {
        var taken = _sources.Select(source => source.Take(after, through, question.Groups.Descending))
            .OfType<GatheredSource>().ToList();
        if (through == long.MaxValue)
        {
            (Group, _next, _progress) = (_next, null, long.MinValue);
        }

        return taken;
    }

    /// <summary>Frees the data that was taken.</summary>
    public void Release()
    {
        _memory.Take(-_sources.Where(source => source.IsUsedUp).Sum(source => source.Bytes));
        _sources.RemoveAll(source => source.IsUsedUp);
    }

    public void Dispose()
    {
        stream.Dispose();
        _memory.Dispose();
    }

    private void Add(GatheredSource source)
    {
        _memory.Take(source.Bytes);
        _sources.Add(source);
    }
}
