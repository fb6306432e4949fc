using System.Globalization;
using Trefoil.Simulator.Nodes;
using Trefoil.Wire.Resp;

namespace Trefoil.Simulator.Clients;

/// <summary>Standalone clients whose commands span slots and databases. Each write advances an item.</summary>
internal sealed class SpanningWorkload(Simulation world, AtomicityOracle oracle) : IWorkload
{
    /// <summary>ARGV: the amount, the databases of the first key and of the others.</summary>
    private const string TransferScript =
        "redis.call('select', ARGV[2]) redis.call('decrby', KEYS[1], ARGV[1]) redis.call('select', ARGV[3]) "
        + "redis.call('incrby', KEYS[2], ARGV[1]) return redis.call('set', KEYS[3], 1)";

    /// <summary>It makes a list large for a simulated node, so that RENAME and MOVE log only its names.</summary>
    private static readonly string LongElement = new('x', 100);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Follow-up steps for the next client to run.</summary>
    private readonly Queue<Action<ClusterClient, Action>> _next = [];
    private readonly List<Item> _flushable = [];
    private (Area Area, string[] Keys) _newest = (Area.Fixed, ["none"]);
    private int _openFlushes; // an unanswered one stays open
    private int _names;

    public int Weight => 12;

    public void Act(ClusterClient client, Action done)
    {
        if (client.Random.Chance(0.05))
        {
            Judge();
        }

        var step = _next.TryDequeue(out var next) ? next : client.Random.Below(40) switch
        {
            < 12 => Transfer,
            < 19 => SetMany,
            < 26 => GetMany,
            < 35 => Place,
            < 37 => Block,
            < 39 => Swap,
            _ => Flush,
        };
        step(client, done);
    }

    public bool Finish(ClusterClient client, Action done) => false;

    public void Judge()
    {
        foreach (var node in world.Nodes.Where(node => node.Up))
        {
            oracle.CheckAll(node, IsServing(node));
        }
    }

    private void Transfer(ClusterClient client, Action done)
    {
        var (from, to) = (client.Random.Below(AtomicityOracle.Accounts), client.Random.Below(AtomicityOracle.Accounts));
        var (source, target, receipt) = (AtomicityOracle.Account(from), AtomicityOracle.Account(to), Name("receipt"));
        var item = oracle.Add(new([(target.Area, receipt)]) { Transfer = (from, to, 1 + client.Random.Below(100)) });
        var (amount, here, there) = (Text(item.Transfer!.Value.Amount), Database(source.Area), Database(target.Area));
        string[][] commands = client.Random.Chance(0.3)
            ? [["EVAL", TransferScript, "3", source.Key, target.Key, receipt, amount, here, there]]
            :
            [
                ["MULTI"], ["DECRBY", source.Key, amount], ["SELECT", there], ["INCRBY", target.Key, amount],
                ["SET", receipt, "1"], ["EXEC"],
            ];
        Write(client, source.Area, commands, _ => item.Acknowledge(1), done);
    }

    private void SetMany(ClusterClient client, Action done)
    {
        var area = client.Random.Chance(0.5) ? Area.Swapped : Area.Flushed;
        string[] keys = [Name("many"), Name("many"), Name("many")];
        var item = oracle.Add(new([.. keys.Select(key => (area, key))], []));
        if (area == Area.Flushed)
        {
            item.Asked = _openFlushes > 0 ? 2 : 1;
            _flushable.Add(item);
        }

        _newest = (area, keys);
        Write(client, area, [["MSET", .. keys.SelectMany(key => new[] { key, "1" })]], _ => item.Acknowledge(1), done);
    }

    /// <summary>Reads the newest MSET's keys from the primary, or from database 0 of any node.</summary>
    private void GetMany(ClusterClient client, Action done)
    {
        string[] command = ["MGET", .. _newest.Keys];
        if (client.Random.Chance(0.5))
        {
            client.AskReplica(world.Nodes[client.Random.Below(world.Nodes.Count)], Compare, command);
        }
        else
        {
            client.Do(new(0, true, [["SELECT", Database(_newest.Area)], command]), Patience, answer => Compare(answer.Reply));
        }

        void Compare(RespReply? reply)
        {
            if (reply?.Items?.DistinctBy(value => value.Text).Count() > 1)
            {
                throw new OracleViolation($"{string.Join(' ', command)} has found a part of an MSET");
            }

            world.Counts.Add(SimulationCounts.Progress.ReadsChecked, reply?.Items is null ? 0 : 1);
            done();
        }
    }

    /// <summary>Creates a list, which the next client moves to another slot or database.</summary>
    private void Place(ClusterClient client, Action done)
    {
        var (source, target) = (Name("source"), Name("target"));
        var (command, end) = client.Random.Below(3) switch
        {
            0 => (new[] { "RENAME", source, target }, (Area.Swapped, target)),
            1 => (["LMOVE", source, target, "LEFT", "RIGHT"], (Area.Swapped, target)),
            _ => (["MOVE", source, Database(Area.Fixed)], (Area.Fixed, source)),
        };
        var item = oracle.Add(new([(Area.Swapped, source)], [end]));
        var isLarge = command[0] != "LMOVE" && _names % 3 != 0;
        Write(client, Area.Swapped, [["RPUSH", source, isLarge ? LongElement : "x"]], _ =>
        {
            item.Acknowledge(1);
            _next.Enqueue((mover, moved) => Move(mover, item, command, moved));
        }, done);
    }

    /// <summary>Waits in BLMOVE for the next client's push.</summary>
    private void Block(ClusterClient client, Action done)
    {
        var (source, target) = (Name("source"), Name("target"));
        var item = oracle.Add(new([(Area.Swapped, source)], [(Area.Swapped, target)]));
        _next.Enqueue((pusher, pushed) => Write(pusher, Area.Swapped, [["RPUSH", source, "x"]], _ => item.Acknowledge(1), pushed));
        Move(client, item, ["BLMOVE", source, target, "LEFT", "RIGHT", "2"], done);
    }

    /// <summary>After a swap the source may be in the other database, and then nothing is moved.</summary>
    private void Move(ClusterClient client, Item item, string[] command, Action done)
    {
        item.Asked = 2;
        Write(client, Area.Swapped, [command], reply => item.Acknowledge(reply.Text is "OK" or "x" or "1" ? 2 : 0), done);
    }

    private void Swap(ClusterClient client, Action done)
    {
        var (receipt, pair) = (Name("swap"), oracle.DatabasesOf(Area.Swapped));
        var item = oracle.Add(new([(Area.Fixed, receipt)]) { IsSwap = true });
        string[][] commands = [["MULTI"], ["SWAPDB", Text(pair[0]), Text(pair[1])], ["SET", receipt, "1"], ["EXEC"]];
        Write(client, Area.Fixed, commands, _ => item.Acknowledge(1), done);
    }

    private void Flush(ClusterClient client, Action done)
    {
        var written = _flushable.FindAll(item => item.Acknowledged > 0);
        _flushable.ForEach(item => item.Asked = 2);
        _openFlushes++;

        // A primary without slots would flush too. It refuses EXISTS, and the client tries elsewhere.
        client.Do(new(0, false, [["SELECT", Database(Area.Flushed)], ["FLUSHDB"], ["EXISTS", "none"]]), Patience, answer =>
        {
            _openFlushes -= answer.Kind == AnswerKind.Unknown ? 0 : 1;
            if (answer is { Kind: AnswerKind.Done, Reply.IsError: false })
            {
                written.ForEach(item => item.Acknowledge(2));
                world.Counts.Add(SimulationCounts.Progress.Spanned("FLUSHDB"));
            }

            done();
        });
    }

    private void Write(ClusterClient client, Area area, string[][] commands, Action<RespReply> acknowledged, Action done) =>
        client.Do(new(0, false, [["SELECT", Database(area)], .. commands]), Patience, answer =>
        {
            if (answer is { Kind: AnswerKind.Done, Reply: { } reply } && reply.Text != "ERR no such key")
            {
                if (reply.IsError || reply.Items?.Any(part => part.IsError) == true)
                {
                    throw new OracleViolation($"{commands[0][0]} was answered {answer}");
                }

                acknowledged(reply);
                var verb = commands[commands.Length > 1 ? 1 : 0][0];
                world.Counts.Add(SimulationCounts.Progress.Spanned(verb), reply.Kind == '_' || reply.Text == "0" ? 0 : 1);
            }

            done();
        });

    /// <summary>An area's database number. For the swapped pair, where the first one's keys probably are now.</summary>
    private string Database(Area area)
    {
        var physical = oracle.DatabasesOf(area)[0];
        return Text(world.Nodes.FirstOrDefault(IsServing)?.Keys.Store.Layout.Logical(physical) ?? physical);
    }

    /// <summary>A node that has just joined is a primary too, of a shard without slots. A primary whose promises have
    /// ended sends no reply, and may have a successor while its lease lasts.</summary>
    private static bool IsServing(SimulatedNode node) =>
        node.Keys is { Answers: true, IsFresh: true } && node.Migrations.Executes(0);

    private string Name(string kind) => kind + Text(++_names);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
