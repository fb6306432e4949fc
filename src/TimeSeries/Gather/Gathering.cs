using Trefoil.Primitives;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Asks a question of all nodes that it takes, and hands over what they say as it comes. Who breaks off is replaced. One thread, which waits here.</summary>
/// <param name="owners">Whom to ask.</param>
/// <param name="open">Asks a node; it is given what to call when there is something new.</param>
/// <param name="budget">Of the query: what is gathered counts too.</param>
internal sealed class Gathering(OwnerChoice owners, Func<NodeId, Messages.Question, Action, PartStream> open, Budget budget) : IDisposable
{
    private static readonly TimeSpan SilenceCheck = TimeSpan.FromMilliseconds(100);

    private readonly List<Lane> _lanes = [];
    private readonly ManualResetEventSlim _news = new();
    private int _series;

    public IReadOnlyList<Lane> Lanes => _lanes;

    /// <summary>The series were not counted yet: they are, once.</summary>
    public bool CountsSeries { get; set; } = true;

    /// <summary>Shards that cannot be read are left out. Never for points, only for names that improve an answer.</summary>
    public bool IsOptional { get; init; }

    /// <summary>A shard was left out.</summary>
    public bool HasSkipped { get; private set; }

    /// <summary>Asks about some shards.</summary>
    public void Ask(Messages.Question question, IEnumerable<int> shards)
    {
        var wanted = shards.ToList();
        var asked = IsOptional ? owners.LikelyReadable(wanted) : wanted;
        HasSkipped |= asked.Count < wanted.Count;
        foreach (var (node, own) in owners.Choose(asked))
        {
            var part = question.Clone();
            part.Shards.Clear();
            part.Shards.AddRange(own.Select(shard => (uint)shard));
            part.EvenIfBehind = owners.IsBehind(node);
            _lanes.Add(new Lane(node, part, open(node, part, _news.Set), budget));
        }
    }

    /// <summary>Waits for the next part that a lane which is wanted has, and gives it to the lane. Null if none is wanted.</summary>
    public Part? Next(Predicate<Lane> isWanted)
    {
        while (_lanes.Exists(isWanted))
        {
            // What is computed here is computed while nothing comes from elsewhere.
            _news.Reset();
            foreach (var lane in _lanes.Where(lane => isWanted(lane)).OrderBy(lane => !lane.Stream.IsRemote))
            {
                if (lane.Stream.Next() is not { } part)
                {
                    continue;
                }

                if (part is not (Part.Lost or Part.Behind))
                {
                    return Take(lane, part);
                }

                if (part is Part.Lost(var reason))
                {
                    owners.Fail(lane.Node, reason);
                }
                else
                {
                    owners.Defer(lane.Node);
                }

                Replace(lane);
                _news.Set();
                break;
            }

            if (!_news.Wait(SilenceCheck, budget.Stop)
                && _lanes.Find(lane => isWanted(lane) && owners.ShouldSkip(lane.Node, lane.Shards)) is { } silent)
            {
                owners.Fail(silent.Node, "it is silent");
                Replace(silent);
            }
        }

        return null;
    }

    /// <summary>Whoever is not at its end is told to stop.</summary>
    public void Dispose()
    {
        _lanes.ForEach(lane => lane.Dispose());
        _news.Dispose();
    }

    private void Replace(Lane lane)
    {
        _lanes.Remove(lane);
        lane.Dispose();
        Ask(lane.Rest(), lane.Shards.Select(shard => (int)shard));
    }

    private Part Take(Lane lane, Part part)
    {
        if (part is Part.Refused(var error))
        {
            throw new QueryFailure(error);
        }

        lane.Take(part);
        budget.TakePoints(part.Points);
        budget.TakeRows(part is Part.Rows rows ? rows.Table.Count : 0);
        _series += part.Series;
        if (CountsSeries && _lanes.TrueForAll(other => other.HasBegun))
        {
            // Together, so that the error names how many there are.
            budget.TakeSeries(_series);
            _series = 0;
        }

        return part;
    }
}
