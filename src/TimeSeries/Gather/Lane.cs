using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>The answer of one node as it comes, group by group: it knows what is to be asked of others if the rest is lost.</summary>
/// <param name="node">Who is asked.</param>
/// <param name="question">What.</param>
/// <param name="stream">The answer.</param>
/// <param name="budget">Of the query.</param>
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

    /// <summary>Something has come.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>The group that is coming, or has come and waits to be taken; null before the first and after the last.</summary>
    public Group? Group { get; private set; }

    /// <summary>All of the group is here; or there is none any more.</summary>
    public bool IsWhole => _hasEnded || _next is not null;

    /// <summary>The <see cref="RowTable.Order"/> up to which all points of the group are here.</summary>
    public long Through => IsWhole ? long.MaxValue : _progress;

    /// <summary>What was not taken, as a question; its shards are the same.</summary>
    public Messages.Question Rest()
    {
        var rest = question.Clone();
        if (Group is not null)
        {
            _ = rest.Groups.Descending ? rest.Groups.Last = QueryMessages.Of(Group) : rest.Groups.First = QueryMessages.Of(Group);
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

    /// <summary>Gives away a span of time of the group. After the last it goes on to the next group.</summary>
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

    /// <summary>What was taken is not needed any more.</summary>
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
