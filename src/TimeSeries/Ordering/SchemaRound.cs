using Trefoil.Sharding;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Ordering;

/// <summary>Orders schema changes through Raft, and decides when deletions are forgotten.</summary>
/// <remarks>A pure state machine (correctness.md, 16). Every input, also a callback of the port, goes through
/// <see cref="Run"/>. So does an empty one for a new view, and at the time that <see cref="Run"/> returns.</remarks>
internal sealed class SchemaRound
{
    private readonly SchemaContext _context;
    private readonly SchemaFollower _follower;
    private readonly SchemaCoordinator _coordinator;
    private readonly DeletionExpiry _expiry;

    /// <param name="port">Performs the effects.</param>
    /// <param name="expiryPause">Longer than any call between nodes may take.</param>
    public SchemaRound(ISchemaPort port, TimeSpan expiryPause)
    {
        _context = new(port);
        _follower = new(_context);
        _coordinator = new(_context, _follower);
        _expiry = new(_context, _follower, expiryPause);
    }

    /// <summary>Whether a store must catch up before it takes a write or answers a read that names an index.</summary>
    public static bool IsBehind(TimeSeriesStore store, ulong index) =>
        index > SchemaLog.MergedIndex && index > store.SchemaIndex;

    /// <summary>Takes an input, concludes what follows, and returns when the round must run again.</summary>
    public TimeSpan Run(SchemaView view, TimeSpan now, Action input)
    {
        _context.View = view;
        _context.Now = now;
        input();
        do
        {
            _context.NextTick = TimeSpan.MaxValue;
            _follower.Step();
            _coordinator.Step();
            _expiry.Step();
        }
        while (_context.NextTick <= now);

        return _context.NextTick;
    }

    /// <summary>Commits a change. A refusal says that nothing has changed, or that the outcome is unknown.</summary>
    public void Change(StoreChange change, Action<ChangeResult> done) => _coordinator.Add(change, done);

    /// <summary>Reports whether the store has reached an index in time.</summary>
    public void Await(ulong index, TimeSpan within, Action<bool> done) =>
        _follower.Await(new(index), within, status => done(status.Index >= index));

    /// <summary>Serves a peer's <see cref="ISchemaPort.Ask"/>.</summary>
    public void Answer(SchemaStatus wanted, Action<SchemaStatus> done)
    {
        _coordinator.YieldTo(wanted.Losses);
        _follower.Await(wanted, SchemaPoll.Patience, done);
    }
}
