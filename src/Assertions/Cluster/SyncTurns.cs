using Trefoil.Primitives;
using Trefoil.Replication.Merkle;

namespace Trefoil.Assertions.Cluster;

/// <summary>Has two owners compare a range from one end at a time: from both at once, each sends what the other one is about to send.</summary>
/// <remarks>
/// Both begin when one of them is back. Whoever is answered first goes on; the other's first question waits for its answer until that is over, and then finds little or
/// nothing. Of two that ask at the same moment the smaller id goes first, and only a first question waits, so they never wait for each other. Any thread.
/// </remarks>
/// <param name="self">This node.</param>
/// <param name="time">For <see cref="Longest"/>.</param>
internal sealed class SyncTurns(NodeId self, TimeProvider time)
{
    /// <summary>A question waits no longer, and whoever sent it is still there then. Beyond it both compare, which costs twice and does no harm.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<SyncPair, Turn> _turns = []; // in no order

    /// <summary>This node.</summary>
    public NodeId Self => self;

    /// <summary>Told that another node begins a comparison, and how many records it has.</summary>
    internal Action<SyncPair, long>? Offered { get; set; }

    /// <summary>This node begins a comparison; dispose it when that is over.</summary>
    public Turn Begin(SyncPair pair)
    {
        var turn = new Turn(this, pair);
        lock (_gate)
        {
            _turns[pair] = turn;
        }

        return turn;
    }

    /// <summary>Another node begins one with this: completes when it may have its first answer.</summary>
    /// <param name="pair">The range, and the other node.</param>
    /// <param name="ended">Nobody waits for it any more: it throws.</param>
    public async Task AwaitAsync(SyncPair pair, CancellationToken ended)
    {
        Turn? turn;
        lock (_gate)
        {
            turn = _turns.GetValueOrDefault(pair);
        }

        if (turn is not null && (turn.IsAnswered || self < pair.Node))
        {
            await turn.Over.WaitAsync(Longest, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ended.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Whether this node is copying a whole set from one of its owners.</summary>
    internal bool TakesAllOf(ulong set)
    {
        lock (_gate)
        {
            return _turns.Values.Any(turn => turn.Pair.Set == set && turn.TakesAll);
        }
    }

    private void End(Turn turn)
    {
        lock (_gate)
        {
            if (_turns.GetValueOrDefault(turn.Pair) == turn)
            {
                _turns.Remove(turn.Pair);
            }
        }
    }

    /// <summary>One comparison that this node has begun.</summary>
    public sealed class Turn : IDisposable
    {
        private readonly SyncTurns _turns;
        private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private volatile bool _isAnswered;
        private volatile bool _takesAll;

        internal Turn(SyncTurns turns, SyncPair pair) => (_turns, Pair) = (turns, pair);

        /// <summary>The peer has answered the first question, so it is not in its way with one of its own.</summary>
        public bool IsAnswered
        {
            get => _isAnswered;
            set => _isAnswered = value;
        }

        /// <inheritdoc cref="SyncSession.TakesAll"/>
        internal bool TakesAll
        {
            get => _takesAll;
            set => _takesAll = value;
        }

        internal SyncPair Pair { get; }

        internal Task Over => _over.Task;

        /// <inheritdoc/>
        public void Dispose()
        {
            _turns.End(this);
            _over.TrySetResult();
        }
    }
}
