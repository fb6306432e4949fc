using Trefoil.Assertions.Store;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;
using Trefoil.Unit.Assertions.Store;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Sync;

/// <summary>Three owners of every range under one seed: writes, comparisons, cuts, crashes and changes of the map, one event after the other.</summary>
internal sealed class ReplicaStorm : IDisposable
{
    private const int Quorum = 2;

    private static readonly MetaRange[] Maps = [SyncWorld.Map(2, 1), SyncWorld.Map(2, 2, "a/b"), SyncWorld.Map(2, 3, "a-b", "a/b/c"), SyncWorld.Map(2, 4, "a/b/c")];

    private readonly Prng _random;
    private readonly RecordHistory _history;
    private readonly Member[] _members = [new(), new(), new()];
    private readonly bool[,] _cut = new bool[3, 3];
    private readonly List<(int Here, int There, SyncSession Session)> _sessions = [];
    private readonly List<Record> _acknowledged = [];

    public ReplicaStorm(ulong seed)
    {
        _random = new Prng(seed);
        _history = new RecordHistory(_random.Fork());
    }

    public int Acknowledged => _acknowledged.Count;

    public int Crashes { get; private set; }

    /// <summary>Comparisons that a cut, a crash or another map ended.</summary>
    public int Broken { get; private set; }

    public long Moved { get; private set; }

    public void Run(int events)
    {
        for (var i = 0; i < events; i++)
        {
            var (one, other) = (_random.Below(3), _random.Below(3));
            switch (_random.Below(40))
            {
                case < 12:
                    Write(one);
                    break;
                case < 16 when one != other:
                    var set = _random.Chance(0.2) ? RangeTrees.Bodiless : SetOf(_members[one].Map);
                    _sessions.Add(
                        (one, other, new(set) { CopiesInBulk = true, AsksBySums = true, Settles = one < other }));
                    break;
                case < 32 when _sessions.Count > 0:
                    Step(_random.Below(_sessions.Count), questions: 1 + _random.Below(8));
                    break;
                case 32:
                    _cut[one, other] = _cut[other, one] = !_cut[one, other] && one != other;
                    break;
                case 33 when _members.All(member => member.IsUp):
                    Crashes++;
                    _members[one].IsUp = false;
                    _members[one].World.Crash(_random, (CrashMode)_random.Below(3));
                    break;
                case 34 or 35:
                    Restart(_members[one]);
                    break;
                case 36:
                    _members[one].Follow(Maps[Math.Min(Array.IndexOf(Maps, _members[one].Map) + 1, Maps.Length - 1)]);
                    break;
                case > 36:
                    _members[one].Build();
                    break;
            }
        }
    }

    /// <summary>Everybody is there and hears everybody; returns how many rounds of comparisons it took until all were equal.</summary>
    public int Heal()
    {
        foreach (var member in _members)
        {
            Restart(member);
            member.Follow(Maps[^1]);
            member.Build();
        }

        // An act that waited for its claim comes to light when another node brings the claim: that is for the next round.
        var rounds = 0;
        do
        {
            Assert.InRange(++rounds, 1, 6);
            SyncWorld.Sync(_members[0].World.Store, _members[1].World.Store, Maps[^1]);
            SyncWorld.Sync(_members[1].World.Store, _members[2].World.Store, Maps[^1]);
            SyncWorld.Sync(_members[0].World.Store, _members[2].World.Store, Maps[^1]);
        }
        while (_members.Select(member => SyncWorld.Actual(member.World.Store, Maps[^1])).Distinct().Count() > 1);
        return rounds;
    }

    /// <summary>The stores, and whatever was acknowledged.</summary>
    public (IReadOnlyList<AssertionStore> Stores, IReadOnlyList<Record> Acknowledged) End() => ([.. _members.Select(member => member.World.Store)], _acknowledged);

    public void Dispose() => Array.ForEach(_members, member => member.World.Dispose());

    /// <summary>To the writer's own disk and to whom it reaches; acknowledged once two of three have it.</summary>
    private void Write(int writer)
    {
        var record = _history.Next();
        if (!_members[writer].IsUp || record is Record.Signature)
        {
            return; // signatures of the history are none, and are refused by peers
        }

        var copies = 0;
        for (var i = 0; i < _members.Length; i++)
        {
            if (i == writer || (Reaches(writer, i) && _random.Chance(0.7)))
            {
                _members[i].World.Post(record);
                copies++;
            }
        }

        if (copies >= Quorum)
        {
            _acknowledged.Add(record);
        }
    }

    /// <summary>Some questions of a comparison. Whatever goes wrong, it ends there, and another will begin with what still differs.</summary>
    private void Step(int index, int questions)
    {
        var (here, there, session) = _sessions[index];
        while (_members[here].IsUp && Reaches(here, there) && session.Next() is { } step)
        {
            var answer = _members[step.Side == SyncSide.Local ? here : there].World.Store.Answer(step.Request);
            if (_random.Chance(0.02))
            {
                break; // what it asked for was done, and it does not hear of it
            }

            session.Handle(answer);
            if (--questions == 0)
            {
                return;
            }
        }

        Broken += session.Report.IsEqual ? 0 : 1;
        Moved += session.Report.RecordsReceived + session.Report.RecordsSent;
        _sessions.RemoveAt(index);
    }

    private bool Reaches(int from, int to) => _members[to].IsUp && !_cut[from, to];

    private void Restart(Member member)
    {
        if (!member.IsUp)
        {
            member.World.Start();
            member.IsUp = true;
            member.Follow(member.Map);
        }

        Array.Clear(_cut);
    }

    private SetName SetOf(MetaRange map)
    {
        var ranges = map.Ranges.ToList();
        var range = ranges[_random.Below(ranges.Count)];
        return new SetName(range.Id, range.Generation);
    }

    private sealed class Member
    {
        public Member() => Follow(Maps[0]);

        public StoreWorld World { get; } = StoreWorld.Open();

        public bool IsUp { get; set; } = true;

        public MetaRange Map { get; private set; } = Maps[0];

        public void Follow(MetaRange map)
        {
            Map = map;
            if (IsUp)
            {
                World.Store.Ranges.Follow(map);
            }
        }

        public void Build()
        {
            if (IsUp)
            {
                World.Store.Ranges.Build();
            }
        }
    }
}
