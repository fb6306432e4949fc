using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Ordering;

/// <summary>Commits this node's schema changes, one entry at a time.</summary>
/// <remarks>It confirms a quorum, plans the entry, proposes it, and waits until a quorum has applied it.</remarks>
internal sealed class SchemaCoordinator(SchemaContext context, SchemaFollower follower)
{
    public static readonly ChangeResult.Refused NoMajority =
        new("a majority of the nodes cannot be reached: nothing was changed, repeat it later");

    public static readonly ChangeResult.Refused NoOwners = new(
        "a majority of the nodes, or of a shard's owners, cannot be reached: nothing was changed, repeat it later");

    public static readonly ChangeResult.Refused Busy =
        new("the schema is busy with other changes: nothing was changed, repeat it later");

    public static readonly ChangeResult.Refused Unknown =
        new("too few nodes confirmed the change in time: its outcome is unknown, repeat it later");

    /// <summary>A change that has not been proposed after this time is refused.</summary>
    public static readonly TimeSpan ProposeWithin = TimeSpan.FromSeconds(10);

    /// <summary>A deletion of many series keeps the stores busy.</summary>
    private static readonly TimeSpan ApplyWithin = TimeSpan.FromSeconds(60);

    private const uint MaxYieldExponent = 9;

    private readonly List<Request> _waiting = [];
    private List<Request> _batch = [];
    private (SchemaPoll Poll, Action<bool> Ended)? _polling;
    private uint _losses;
    private TimeSpan _yieldsUntil;

    private bool IsDeletion => _batch[0].Change.FencesWrites;

    public void Add(StoreChange change, Action<ChangeResult> done) =>
        _waiting.Add(new(change, context.Now + ProposeWithin, done));

    /// <summary>Pauses for a peer that keeps losing, twice as long after each loss, so that a slow one gets its turn.</summary>
    public void YieldTo(uint peerLosses)
    {
        var until = context.Now + TimeSpan.FromMilliseconds(1 << (int)Math.Min(peerLosses, MaxYieldExponent));
        if (peerLosses > _losses && until > _yieldsUntil)
        {
            _yieldsUntil = until;
        }
    }

    public void Step()
    {
        while (_waiting is [var first, ..] && context.IsDue(first.Deadline))
        {
            _waiting.RemoveAt(0);
            first.Answer(Busy);
        }

        if (_batch.Count == 0 && _waiting.Count > 0 && context.IsDue(_yieldsUntil))
        {
            Confirm();
        }

        if (_polling is var (poll, ended) && poll.Step() is { } hasQuorum)
        {
            _polling = null;
            context.NextTick = context.Now;
            ended(hasQuorum);
        }
    }

    private void Confirm()
    {
        _batch = [.. _waiting.TakeWhile(each => each.Change.FencesWrites == _waiting[0].Change.FencesWrites)];
        _waiting.RemoveRange(0, _batch.Count);
        var newest = Math.Max(context.Index, context.View.Log.Index);
        var poll = new SchemaPoll(context, follower, newest, _batch[^1].Deadline)
        {
            IsForDeletion = IsDeletion,
            NeedsNewest = true,
            Losses = _losses,
        };
        _polling = (poll, Confirmed);

        void Confirmed(bool hasQuorum)
        {
            if (hasQuorum)
            {
                context.Port.Plan(_batch.ConvertAll(each => each.Change), plan => Propose(plan, poll.Index));
            }
            else
            {
                Finish(_batch.ConvertAll<ChangeResult>(_ => IsDeletion ? NoOwners : NoMajority));
            }
        }
    }

    private void Propose(SchemaPlan plan, ulong basedOn)
    {
        if (!plan.NeedsCommit)
        {
            _losses = 0;
            Finish(plan.Results);
            return;
        }

        var entry = plan.Encode();
        context.Port.Propose(request => new TopologyCommand.ChangeSchema(request, basedOn, entry), Decided);

        void Decided(CommandResult result)
        {
            _losses = result is CommandResult.Refused { Error: SchemaLog.Outdated } ? _losses + 1 : 0;
            switch (result)
            {
                case CommandResult.Refused { Error: SchemaLog.Outdated }:
                    Finish([]);
                    break;
                case CommandResult.Done:
                    var poll = new SchemaPoll(context, follower, basedOn + 1, context.Now + ApplyWithin)
                    {
                        IsForDeletion = IsDeletion,
                        AwaitsAll = true,
                    };
                    _polling = (poll, hasQuorum => Polled(poll, hasQuorum));
                    break;
                default:
                    Applied(hasQuorum: false);
                    break;
            }
        }

        void Polled(SchemaPoll poll, bool hasQuorum)
        {
            var needsFence = hasQuorum && context.View.FencesOldDefaults && !poll.HasReachedAll;
            if (!needsFence || plan.NewDefaultIn is not { } database)
            {
                Applied(hasQuorum);
                return;
            }

            // The statement is the plan's last change. Its client waits for the fence instead.
            var last = plan.Results.Count - 1;
            var fence = new StoreChange.FenceOldDefaults(database);
            _batch[last] = new(fence, context.Now + ProposeWithin, _batch[last].Done) { MayBePartlyCommitted = true };
            Finish(plan.Results[..last]);
        }

        void Applied(bool hasQuorum)
        {
            if (_batch.ElementAtOrDefault(plan.Results.Count) is { Change: StoreChange.KeepFields } unfinished)
            {
                unfinished.MayBePartlyCommitted = true;
            }

            Finish(plan.Results.ConvertAll(result => hasQuorum || result is ChangeResult.Refused ? result : Unknown));
        }
    }

    /// <summary>Answers the first requests of the batch. The others are planned again.</summary>
    private void Finish(List<ChangeResult> results)
    {
        Invariant.Check(results.Count <= _batch.Count, "each result answers one change");
        var batch = _batch;
        _batch = [];
        _waiting.InsertRange(0, batch.Skip(results.Count));
        foreach (var (request, result) in batch.Zip(results))
        {
            request.Answer(result);
        }
    }

    private sealed record Request(StoreChange Change, TimeSpan Deadline, Action<ChangeResult> Done)
    {
        public bool MayBePartlyCommitted { get; set; }

        public void Answer(ChangeResult result) =>
            Done(MayBePartlyCommitted && result is ChangeResult.Refused ? Unknown : result);
    }
}
