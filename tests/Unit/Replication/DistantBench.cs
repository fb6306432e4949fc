using Trefoil.Replication;

namespace Trefoil.Unit.Replication;

/// <summary>Node 0 and its replicas, whose answers take a round trip to arrive. Disks sync at once.</summary>
internal sealed class DistantBench
{
    public static readonly TimeSpan Step = TimeSpan.FromMicroseconds(50);

    private readonly ReplicaBench _bench;
    private readonly PriorityQueue<ReplicaInput, (TimeSpan At, int Order)> _answers = new();
    private int _order;

    /// <summary>Ends with a write, so the quorum is known and the other replicas have just had their turn.</summary>
    public DistantBench(params double[] roundTripsMs)
    {
        RoundTripsMs = [0, .. roundTripsMs];
        Messages = new int[RoundTripsMs.Length];
        var config = new ReplicationConfig { Ack = AckKind.Durable }.ForNode(1) with { BeginsUnderLease = false };
        _bench = new ReplicaBench(RoundTripsMs.Length, config) { Loses = Intercept };
        _bench.Elect(0, [.. Enumerable.Range(0, RoundTripsMs.Length)]);
        Pass(100);
        Await(Write());
        Array.Clear(Messages);
    }

    /// <summary>By node.</summary>
    public double[] RoundTripsMs { get; }

    /// <summary>How many messages of records each node has got.</summary>
    public int[] Messages { get; }

    public List<ModelLog> Logs => _bench.Logs;

    public ulong Acked => _bench.Acked(0);

    /// <summary>The primary sees these records together. Returns the LSN of the last.</summary>
    public ulong Write(int records = 1)
    {
        for (var i = 0; i < records; i++)
        {
            _bench.Write(0);
        }

        Settle();
        return Logs[0].LastLsn;
    }

    public void Pass(double milliseconds)
    {
        for (var end = _bench.Now + TimeSpan.FromMilliseconds(milliseconds); _bench.Now < end;)
        {
            _bench.Advance(Step);
            while (_answers.TryPeek(out _, out var due) && due.At <= _bench.Now)
            {
                _bench.Hand(0, _answers.Dequeue());
            }

            Settle();
        }
    }

    /// <summary>Returns the milliseconds until the record was acknowledged, and gives up after 100.</summary>
    public double Await(ulong lsn)
    {
        var began = _bench.Now;
        while (Acked < lsn && _bench.Now - began < TimeSpan.FromMilliseconds(100))
        {
            Pass(Step.TotalMilliseconds);
        }

        return (_bench.Now - began).TotalMilliseconds;
    }

    private void Settle()
    {
        _bench.Settle();
        Logs.ForEach(log => log.Sync());
        _bench.Settle();
    }

    private bool Intercept(int from, int to, ReplicaMessage message)
    {
        Messages[to] += message is ReplicaMessage.Records ? 1 : 0;
        if (message is ReplicaMessage.Ack)
        {
            var at = _bench.Now + TimeSpan.FromMilliseconds(RoundTripsMs[from]);
            _answers.Enqueue(new ReplicaInput.Peer(ReplicaBench.Id(from), message), (at, _order++));
        }

        return message is ReplicaMessage.Ack;
    }
}
