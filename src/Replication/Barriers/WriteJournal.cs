using Trefoil.Primitives;

namespace Trefoil.Replication.Barriers;

/// <summary>
/// The ids of the writes that this process has stored lately. It is bounded, and kept in memory only.
/// </summary>
/// <remarks>Each peer reads a queue of its own, with the writes that it should have too. A position is the number of
/// ids that have ever entered that queue.</remarks>
/// <param name="epoch">A random number that tells this journal from those of earlier processes.</param>
/// <param name="capacity">The most ids that wait for one peer.</param>
internal sealed class WriteJournal(ulong epoch, int capacity)
{
    private readonly Dictionary<NodeId, PeerQueue> _queues = [];
    private readonly HashSet<ulong> _stored = [];
    private readonly Queue<ulong> _storedInOrder = [];

    public ulong Epoch => epoch;

    /// <summary>False also for a write that was stored long ago.</summary>
    public bool Has(ulong id) => _stored.Contains(id);

    public void Append(WriteTag tag, NodeId self)
    {
        if (_stored.Add(tag.Id))
        {
            _storedInOrder.Enqueue(tag.Id);
        }

        if (_storedInOrder.Count > 2 * capacity)
        {
            _stored.Remove(_storedInOrder.Dequeue());
        }

        foreach (var peer in tag.Recipients)
        {
            if (peer != self)
            {
                var queue = QueueOf(peer);
                queue.Ids.Enqueue(tag.Id);
                queue.TrimTo(queue.End - (ulong)Math.Min(capacity, queue.Ids.Count));
            }
        }
    }

    /// <summary>
    /// The ids after a peer's position, and the position before the first. None if some are forgotten.
    /// </summary>
    public (ulong Start, ulong[] Ids) Read(JournalPoll poll)
    {
        var queue = QueueOf(poll.From);
        var continues = poll.Epoch == epoch && queue.Start <= poll.Position && poll.Position <= queue.End;
        if (!continues)
        {
            return (queue.End, []);
        }

        queue.TrimTo(poll.Position);
        return (queue.Start, queue.Ids.ToArray());
    }

    private PeerQueue QueueOf(NodeId peer) => _queues.TryGetValue(peer, out var queue) ? queue : _queues[peer] = new();

    private sealed class PeerQueue
    {
        public Queue<ulong> Ids { get; } = [];

        public ulong Start { get; private set; }

        public ulong End => Start + (ulong)Ids.Count;

        public void TrimTo(ulong position)
        {
            for (; Start < position; Start++)
            {
                Ids.Dequeue();
            }
        }
    }
}
