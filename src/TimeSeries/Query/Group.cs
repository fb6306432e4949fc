using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Query;

/// <summary>What one series of an answer is made of.</summary>
/// <param name="Name">The measurement.</param>
/// <param name="Tags">What it is grouped by, by key; a tag that is missing has no value.</param>
internal sealed record Group(string Name, IReadOnlyList<Tag> Tags) : IComparable<Group>
{
    public List<PointSource> Sources { get; } = [];

    /// <summary>The sources for a reader that takes any order: very many series come as they are stored.</summary>
    public IEnumerable<PointSource> InAnyOrder => Sources.Count < WideMerge.MinSources
        ? Sources
        : Sources.OrderBy(source => (source as SeriesSource)?.Series.Number ?? 0);

    /// <summary>Gives the group with only the sources of one read, so that no read passes all sources.</summary>
    public Func<PointRead, Group> ByRead()
    {
        if (Sources.Exists(source => source.OnlyRead is null))
        {
            return _ => this;
        }

        var sources = Sources.ToLookup(source => source.OnlyRead);
        return read =>
        {
            var own = new Group(Name, Tags);
            own.Sources.AddRange(sources[read.Index]);
            return own;
        };
    }

    /// <summary>By name, then by the tags' values.</summary>
    public int CompareTo(Group? other)
    {
        var order = string.CompareOrdinal(Name, other!.Name);
        for (var i = 0; i < Tags.Count && order == 0; i++)
        {
            order = string.CompareOrdinal(Tags[i].Value, other.Tags[i].Value);
        }

        return order;
    }
}

/// <summary>Groups in their order, each once.</summary>
/// <param name="budget">Counts the groups and their sources until the statement ends.</param>
internal sealed class GroupSet(Budget budget)
{
    private const int BytesPerGroup = 160;
    private const int BytesPerTag = 16;

    private readonly SortedSet<Group> _groups = [];

    public IEnumerable<Group> InOrder => _groups;

    /// <summary>The group with these tags, which is made if there is none.</summary>
    public Group Take(string name, IReadOnlyList<Tag> tags)
    {
        var group = new Group(name, tags);
        if (_groups.TryGetValue(group, out var known))
        {
            return known;
        }

        budget.Hold(BytesPerGroup + ((long)BytesPerTag * tags.Count));
        _groups.Add(group);
        return group;
    }

    /// <summary>Takes others in: what is of one group comes behind what was there.</summary>
    public void Add(IEnumerable<Group> others)
    {
        foreach (var group in others)
        {
            budget.Hold(group.Sources.Sum(source => source.Bytes));
            Take(group.Name, group.Tags).Sources.AddRange(group.Sources);
        }
    }
}
