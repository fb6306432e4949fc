using Trefoil.Primitives;

namespace Trefoil.Hosting.Testing;

/// <summary>What a node's state machine did: it applied a command, or was restored if there is none.</summary>
/// <param name="before">The step that led to the state from which this one began.</param>
/// <param name="node">Where it happened.</param>
/// <param name="id">The simulation's number for the command.</param>
/// <param name="command">The application's bytes.</param>
/// <param name="result">What it returned.</param>
/// <param name="state">What was observed afterwards.</param>
internal sealed class Step(Step? before, string node, long id, byte[]? command, byte[] result, object? state)
{
    /// <summary>The state of the previous version, which may be of another type.</summary>
    public static readonly object Unobserved = new();

    /// <summary>Null once this step has been checked.</summary>
    public Step? Before { get; set; } = before;

    /// <summary>How many accepted commands the state includes afterwards.</summary>
    public int Position { get; } = (before?.Position ?? 0) + (command is null ? 0 : 1);

    public string Node => node;

    public long Id => id;

    public byte[]? Command { get; } = command;

    public byte[] Result => result;

    public object? State => state;
}

/// <summary>The one order of all commands, with a reference instance that every node is compared with.</summary>
internal sealed class History
{
    private readonly World _world;
    private readonly Subject _subject;
    private readonly IStateMachine _reference;
    private readonly List<Step> _steps;
    private readonly Dictionary<long, int> _positions = [];
    private (string Node, ulong Term, TimeSpan Until) _lease = ("", 0, TimeSpan.Zero);
    private ClusterId _group;

    public History(World world, Subject subject)
    {
        (_world, _subject, _reference) = (world, subject, subject.Create());
        _steps = [new(null, "", 0, null, [], subject.Observe(_reference))];
    }

    /// <summary>The newest position that any caller has seen. A request that begins now must see it too.</summary>
    public int Seen { get; private set; }

    private string Causes =>
        "Apply must depend only on the state and the command, and Restore must replace all of the state."
        + (_subject.IsUpgrade ? " Both versions must treat a command alike, unless the previous one throws." : "");

    public Step First => _steps[0];

    /// <summary>The states of all snapshots.</summary>
    public List<Step> Captured { get; } = [];

    /// <summary>Checks a state, and all steps that led to it.</summary>
    public void Check(Step latest)
    {
        Stack<Step> steps = [];
        for (var step = latest; step.Before is not null; step = step.Before)
        {
            steps.Push(step);
        }

        foreach (var step in steps)
        {
            Check(step.Node, step);
            step.Before = null;
        }
    }

    /// <summary>A proposal has ended with an exception of the previous version.</summary>
    public void Rejected(string node, long id)
    {
        _world.Trace($"a proposal on {node} is rejected");
        Require(_positions.TryAdd(id, 0), $"{node} rejected a proposal that has taken effect.");
    }

    private void Check(string node, Step step)
    {
        if (step is { Command: { } command } && step.Position == _steps.Count)
        {
            Require(_positions.TryAdd(step.Id, step.Position), $"{node} applied a command twice, or a rejected one.");
            var result = _reference.Apply(command);
            _steps.Add(new(_steps[^1], node, step.Id, command, [.. result], _subject.Observe(_reference)));
            if (_world.IsTracing)
            {
                _world.Trace($"command {step.Position}: {Show(command)} returns {Show(result)}");
            }
        }

        Require(step.Position < _steps.Count, $"{node} has commands that were never applied.");
        var (expected, what) = (_steps[step.Position], step.Command is null ? "a restore at command" : "command");
        Require(step.Command is null || expected.Id == step.Id, $"{node} applied another command {step.Position}.");
        if (step.Command is not null && !expected.Result.AsSpan().SequenceEqual(step.Result))
        {
            throw new Violation($"On {node}, command {step.Position} ({Show(step.Command)}) returned "
                + $"{Show(step.Result)} instead of {Show(expected.Result)}. {Causes}");
        }

        if (step.State != Step.Unobserved && !Equals(expected.State, step.State))
        {
            throw new Violation(
                $"After {what} {step.Position}, {node} has the state {step.State}, not {expected.State}. {Causes}");
        }
    }

    public void Proposed(string node, long id, int seenBefore, byte[] result, Step latest)
    {
        // The node may have applied further commands, which the group has not confirmed.
        var step = latest;
        while (step.Id != id && step.Before is not null)
        {
            step = step.Before;
        }

        Check(step);
        var position = _positions.GetValueOrDefault(id);
        Require(position > seenBefore, $"A proposal on {node} is missing, or precedes one that had completed.");
        Require(_steps[position].Result.AsSpan().SequenceEqual(result), $"A proposal on {node} got a wrong result.");
        Seen = Math.Max(Seen, position);
    }

    public void Read(string node, Step state, int seenBefore)
    {
        Check(state);
        var position = state.Position;
        Require(position >= seenBefore, $"A read on {node} missed commands {position + 1} to {seenBefore}.");
        Seen = Math.Max(Seen, position);
    }

    /// <summary>A lease counts until it expires, even if its holder has given it up or crashed.</summary>
    public void Leased(string node, ulong term, TimeSpan until)
    {
        var last = _lease;
        var mayHold = term == last.Term ? node == last.Node : term > last.Term && _world.Now >= last.Until;
        Require(
            until <= _world.Now || mayHold,
            $"{node} got a lease in term {term} after {last.Node} got one in term {last.Term}.");
        _lease = until > _world.Now && until > last.Until ? (node, term, until) : last;
    }

    public void Joined(ClusterId group)
    {
        _group = _group.IsNone ? group : _group;
        Require(group.IsNone || group == _group, "Two groups were founded.");
    }

    private static string Show(byte[] bytes) =>
        bytes.Length == 0 ? "nothing" : $"0x{Convert.ToHexString(bytes, 0, Math.Min(bytes.Length, 32))}";

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new Violation($"{otherwise} This is a bug in Trefoil.");
        }
    }
}
