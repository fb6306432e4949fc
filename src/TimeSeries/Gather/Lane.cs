using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>The answer of one node as it comes, group by group: it knows what is to be asked of others if the rest is lost.</summary>
/// <param name="node">Who is asked.</param>
/// <param name="question">What.</param>
/// <param name="stream">The answer.</param>
/// <param name="budget">Of the query.</param>
internal sealed class Lane(NodeId node, Messages.Question question, PartStream stream, Budget budget)
{
    private readonly List<GatheredSource> _sources = [];
    private Group? _next;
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

    /// <summary>What was not taken, as a question; its shards are the same.</summary>
    public Messages.Question Rest()
    {
        var rest = question.Clone();
        if (Group is not null)
        {
            _ = rest.Groups.Descending ? rest.Groups.Last = Questions.Of(Group) : rest.Groups.First = Questions.Of(Group);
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
                _sources.Add(new GatheredSource(sums, budget));
                break;
            case Part.Rows rows:
                _sources.Add(new GatheredSource(rows));
                break;
            case Part.End:
                _hasEnded = true;
                break;
        }
    }

    /// <summary>Gives the group away once it is whole, and goes on to the next.</summary>
    public IReadOnlyList<GatheredSource> TakeGroup()
    {
        GatheredSource[] taken = [.. _sources];
        _sources.Clear();
        (Group, _next) = (_next, null);
        return taken;
    }
}
