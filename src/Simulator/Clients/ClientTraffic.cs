using System.Diagnostics.CodeAnalysis;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Clients;

/// <summary>Clients that each send requests sequentially, in bursts, and read everything back at the end.</summary>
internal sealed class ClientTraffic
{
    /// <summary>The number of client machines.</summary>
    public const int Clients = 6;

    /// <summary>The client machines plus the operators' machine.</summary>
    public const int Machines = Clients + 1;

    /// <summary>How often to check which nodes serve which shards and slots.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);

    /// <summary>How long a client retries in a healed cluster.</summary>
    public static readonly TimeSpan LastPatience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan FinishLimit = TimeSpan.FromSeconds(60);

    private readonly Simulation _world;
    private readonly Prng _random;
    private readonly IReadOnlyList<ClusterClient> _clients;
    private readonly HashSet<int> _lost = [];
    private ClusterId? _home;
    private bool _stopped;
    private bool _isBurst;
    private int _focus;
    private int _busy;

    public ClientTraffic(Simulation world, Prng random)
    {
        (_world, _random) = (world, random);
        _clients = [.. Enumerable.Range(0, Clients).Select(index => new ClusterClient(world, index, random.Fork()))];
        Operators = new Operators(world, new ClusterClient(world, Clients, random.Fork()), random.Fork());
        Registers = new RegisterWorkload(this);
        Workloads = world.Churns ? [new ChurnWorkload(this)]
            : world.Atomicity is { } oracle ? [new SpanningWorkload(world, oracle), Registers]
            : [Registers, new PairWorkload(this), new CollectionWorkload(this), new ExpiryWorkload(this)];
        if (world.Options.Scenario?.Lifecycle == ClusterLifecycle.Relay)
        {
            Workloads = [.. Workloads, new PipelineWorkload(this)];
        }
    }

    /// <summary>All client workloads. Other data models add theirs here.</summary>
    public IReadOnlyList<IWorkload> Workloads { get; }

    /// <summary>The register workload, whose histories may be saved.</summary>
    public RegisterWorkload Registers { get; }

    public Operators Operators { get; }

    public Simulation World => _world;

    public ReplicationMode Mode { get; private set; }

    /// <summary>Whether acknowledged writes are never lost and are visible to reads.</summary>
    public bool IsDurable => Mode != ReplicationMode.Asynchronous;

    /// <summary>Whether the slot's values were always known: no flush, lost write or key-by-key move.</summary>
    public bool IsExact(int slot) => IsDurable && !Flushes && !_lost.Contains(slot) && !Operators.MovedByKey.Contains(slot);

    /// <summary>Whether the slot's acknowledged writes can all have survived.</summary>
    public bool IsWhole(int slot) => !Operators.Halved.Contains(slot) && !_lost.Contains(slot);

    /// <summary>Records a shard's reported loss of acknowledged writes, in any slot that it owned or moved.</summary>
    public void Lost(Topology topology, ShardRecord shard)
    {
        _world.Atomicity?.ForgetAcknowledgements();
        _lost.UnionWith(TestKeys.All.Where(slot => topology.Owns(shard.Primary, slot) || Operators.MovedByKey.Contains(slot)
            || topology.Migrations.Any(move => move.Contains(slot) && (move.Source == shard.Id || move.Target == shard.Id))));
    }

    public bool LostMigrate(int slot) => _lost.Contains(slot) && Operators.MovedByKey.Contains(slot);

    /// <summary>Whether two keys of the slot that were written together must still match.</summary>
    public bool KeepsPairs(int slot) => IsWhole(slot) && !Operators.Doubled.Contains(slot);

    /// <summary>Whether this run sends FLUSHALL.</summary>
    public bool Flushes { get; private set; }

    /// <summary>The time of the last FLUSHALL, if any.</summary>
    public TimeSpan? FlushedAt { get; private set; }

    /// <summary>Picks a slot, usually the current hot one.</summary>
    public int PickSlot(ClusterClient client) => client.Random.Chance(0.7) ? _focus : client.Random.Below(TestKeys.Slots);

    /// <summary>Only the first cluster to ask gets slots and clients, since multi-node clusters never merge.</summary>
    public bool IsHome(ClusterId cluster) => (_home ??= cluster) == cluster;

    /// <summary>Dequeues the next unread entry whose slot is served. A permanently lost shard cannot be read, nor can
    /// any shard if too many are lost.</summary>
    public bool TryNext<T>(Queue<T> unread, Func<T, int> slotOf, [NotNullWhen(true)] out T? next)
        where T : class
    {
        while (unread.TryDequeue(out next))
        {
            var slot = slotOf(next);
            if (_world.Members.Any(each => each.Migrations.Executes(slot) && each.Keys.Server.Member.View.IsUp
                && !each.Replica.AwaitsOperator))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Requires a client's final read of a key to succeed, since the cluster has healed.</summary>
    public static void Require(ClientAnswer answer, TimeSpan patience, string key)
    {
        if (patience == LastPatience && answer.Kind != AnswerKind.Done)
        {
            throw new OracleViolation($"{key} cannot be read after healing: {answer.Reply?.Text ?? "no answer"}");
        }
    }

    public void Start()
    {
        Mode = _world.Plan.Control.Settings.FirstOrDefault(setting => setting.Key == "replication_mode").Value switch
        {
            "synchronous" => ReplicationMode.Synchronous,
            "quorum" => ReplicationMode.Quorum,
            _ => ReplicationMode.Asynchronous,
        };
        Flushes = _random.Chance(0.2) && _world.Atomicity is null && _world.Lifecycle is not { HasSickness: true };
        Operators.Start();
        _world.Queue.At(TimeSpan.FromSeconds(1), Watch);
        _world.Queue.At(TimeSpan.FromSeconds(2), Alternate);
        foreach (var client in _clients)
        {
            _world.Queue.At(TimeSpan.FromSeconds(2) + _random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)), () => Next(client));
        }

        if (Flushes)
        {
            _world.Queue.At(_random.Between(TimeSpan.FromSeconds(5), _world.Options.FaultPhase), Flush);
        }
    }

    /// <summary>Stops new requests, and has the operators finish open slot moves.</summary>
    public void Stop()
    {
        _stopped = true;
        Operators.Hurry();
    }

    /// <summary>After healing, has the clients read everything, and checks the replies.</summary>
    /// <exception cref="OracleViolation">A reply is wrong or missing.</exception>
    public void Finish()
    {
        Await(() => _busy == 0);
        foreach (var client in _clients)
        {
            Look(client, 0);
        }

        Await(() => _busy == 0);
        foreach (var workload in Workloads)
        {
            workload.Judge();
        }
    }

    private void Await(Func<bool> isOver)
    {
        for (var end = _world.Now + FinishLimit; !isOver();)
        {
            if (_world.Now >= end)
            {
                throw new OracleViolation($"clients of a healed cluster are not done after {FinishLimit.TotalSeconds:F0} s");
            }

            _world.RunUntil(_world.Now + TimeSpan.FromMilliseconds(100));
        }
    }

    private void Look(ClusterClient client, int workload)
    {
        for (; workload < Workloads.Count; workload++)
        {
            var current = workload;
            if (Workloads[workload].Finish(client, () =>
            {
                _busy--;
                _world.Queue.At(_world.Now, () => Look(client, current));
            }))
            {
                _busy++;
                return;
            }
        }
    }

    private void Watch()
    {
        _world.Queue.At(_world.Now + (LookEvery * (0.2 + (1.6 * _random.Fraction()))), Watch);
        _world.Oracles.Copies.CheckServers();
        if (_random.Chance(0.05 / Math.Min(_world.Faults.Ease, 8)))
        {
            _world.Oracles.Copies.Compare();
        }
    }

    private void Alternate()
    {
        _isBurst = !_isBurst;
        _focus = _random.Below(TestKeys.Slots);
        var length = _isBurst ? _random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5)) : _random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(20));
        _world.Queue.At(_world.Now + length, Alternate);
    }

    private void Next(ClusterClient client)
    {
        if (_stopped)
        {
            return;
        }

        var pick = client.Random.Below(Workloads.Sum(workload => workload.Weight));
        var chosen = Workloads.First(workload => (pick -= workload.Weight) < 0);
        _busy++;
        chosen.Act(client, () =>
        {
            _busy--;
            var pause = _isBurst ? client.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(120)) : client.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(4));
            _world.Queue.At(_world.Now + (pause * Math.Min(_world.Faults.Ease, 8)), () => Next(client));
        });
    }

    /// <summary>Sends FLUSHALL to one node. The keys that it owns at that moment may or may not be deleted.</summary>
    private void Flush()
    {
        if (_stopped)
        {
            return;
        }

        FlushedAt = _world.Now;
        Registers.Flushed();
        var node = _world.Nodes[_random.Below(_world.Nodes.Count)];
        _clients[0].Ask(node, answer => _world.Counts.Add(SimulationCounts.Progress.Flushed, answer.Reply is { IsError: false } ? 1 : 0), "FLUSHALL");
        _world.Queue.At(_world.Now + _random.Between(TimeSpan.FromSeconds(5), _world.Options.FaultPhase), Flush);
    }
}
