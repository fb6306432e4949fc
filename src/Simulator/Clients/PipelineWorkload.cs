using System.Globalization;
using Trefoil.Wire.Resp;

namespace Trefoil.Simulator.Clients;

/// <summary>Pipelines, transactions and blocking pops through any node, on keys that only one client uses.</summary>
/// <remarks>Every reply is therefore known beforehand. After a closed connection or an error the client takes new keys,
/// so a command that ran twice or not at all, or a read that was repeated later, always shows as a wrong reply.</remarks>
internal sealed class PipelineWorkload(ClientTraffic traffic) : IWorkload
{
    /// <summary>Counters keep their number of digits.</summary>
    private const long FirstValue = 1_000_000;

    private const int MostRounds = 40;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(12);

    private readonly List<(int Slot, string What)> _wrong = [];
    private int _visits;

    public int Weight => 4;

    public void Act(ClusterClient client, Action done) => new Visit(this, client, traffic.PickSlot(client), done).Begin();

    public bool Finish(ClusterClient client, Action done) => false;

    /// <summary>A loss of acknowledged writes is reported only after its effects can be seen.</summary>
    public void Judge()
    {
        if (_wrong.Find(each => traffic.IsExact(each.Slot)).What is { } wrong)
        {
            throw new OracleViolation(wrong);
        }
    }

    private Simulation World => traffic.World;

    private static string Show(RespReply reply) =>
        reply.Items is { } items ? $"[{string.Join(' ', items.Select(Show))}]" : reply.Text ?? "nil";

    /// <summary>A command, and its reply as <see cref="Show"/> gives it.</summary>
    private sealed record Step(string Expected, params string[] Words);

    /// <summary>Some rounds of one client, on two new connections.</summary>
    private sealed class Visit(PipelineWorkload all, ClusterClient client, int slot, Action done)
    {
        private readonly Simulation _world = all.World;
        private readonly VirtualConnection _main = Open(all.World, client);
        private readonly VirtualConnection _worker = Open(all.World, client);
        private readonly string _counter = TestKeys.Name(slot, "n", client.Index, ++all._visits);
        private readonly string _queue = TestKeys.Name(slot, "q", client.Index, all._visits);
        private long _value = FirstValue;
        private int _rounds = 1 + client.Random.Below(MostRounds);
        private bool _isOver;

        private string Value => _value.ToString(CultureInfo.InvariantCulture);

        public void Begin()
        {
            _world.Queue.At(_world.Now + Patience, End);
            Send([new("OK", "SET", _counter, Value)], Next);
        }

        private static VirtualConnection Open(Simulation world, ClusterClient client) =>
            VirtualConnection.Open(world, client.Index, world.Nodes[client.Random.Below(world.Nodes.Count)].Members.Own);

        private void Next()
        {
            switch (--_rounds < 0 ? -1 : client.Random.Below(8))
            {
                case < 0:
                    End();
                    break;
                case < 5:
                    Send([Get(), Increment(), Get(), new("0", "SETNX", _counter, "0"), Increment()], Next);
                    break;
                case 5:
                    Send([Get(), new("OK", "MULTI"), Queue(), Queue(), Exec(increments: 2), Get()], Next);
                    break;
                case 6:
                    Send([new("OK", "MULTI"), Queue()], () => Send([Queue()], () => Send([Exec(increments: 2)], Next)));
                    break;
                default:
                    PassElement();
                    break;
            }
        }

        private Step Get() => new(Value, "GET", _counter);

        private Step Increment()
        {
            _value++;
            return new(Value, "INCR", _counter);
        }

        private Step Queue() => new("QUEUED", "INCR", _counter);

        private Step Exec(int increments) =>
            new($"[{string.Join(' ', Enumerable.Range(0, increments).Select(_ => Increment().Expected))}]", "EXEC");

        /// <summary>The element must be popped once: by the worker, or afterwards if the worker's wait has timed out.</summary>
        private void PassElement()
        {
            var (element, waiting, wasPopped) = (Value, 2, false);
            _worker.Call(["BLPOP", _queue, "1"], reply =>
            {
                wasPopped = reply?.Items is not null;
                Check(reply, new(wasPopped ? $"[{_queue} {element}]" : "nil", "BLPOP", _queue), Met);
            });
            _world.Queue.At(
                _world.Now + client.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(30)),
                () => Send([new("1", "RPUSH", _queue, element)], Met));

            void Met()
            {
                if (--waiting == 0)
                {
                    Send([new(wasPopped ? "nil" : element, "LPOP", _queue)], Next);
                }
            }
        }

        private void Send(Step[] steps, Action then)
        {
            var left = steps.Length;
            _main.Pipeline([.. steps.Select(step => step.Words)], reply => Check(reply, steps[^left--], () =>
            {
                if (left == 0)
                {
                    then();
                }
            }));
        }

        private void Check(RespReply? reply, Step step, Action then)
        {
            if (_isOver)
            {
                return;
            }

            if (reply is null or { IsError: true })
            {
                End();
            }
            else if (Show(reply) != step.Expected)
            {
                all._wrong.Add((slot, $"{string.Join(' ', step.Words)} was answered {Show(reply)} instead of "
                    + $"{step.Expected}, at {_world.Now.TotalSeconds.ToString("F4", CultureInfo.InvariantCulture)} s"));
                End();
            }
            else
            {
                _world.Counts.Add(SimulationCounts.Progress.PipelinedReplies);
                then();
            }
        }

        private void End()
        {
            if (!_isOver)
            {
                _isOver = true;
                _main.Close();
                _worker.Close();
                done();
            }
        }
    }
}
