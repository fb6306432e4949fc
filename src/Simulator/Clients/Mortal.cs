using Trefoil.Simulator.Nodes;
using Trefoil.Wire.Resp;

namespace Trefoil.Simulator.Clients;

/// <summary>One client's key that may expire, and its expected value.</summary>
internal sealed class Mortal(int slot, string name)
{
    /// <summary>The tolerance in milliseconds between two clock reads within one command.</summary>
    public const long Slack = 1;

    public int Slot => slot;

    public string Name => name;

    /// <summary>Null if the key is unset or expired.</summary>
    public string? Value { get; private set; }

    /// <summary>The expiry time in Unix milliseconds; null: never.</summary>
    public long? DueMs { get; private set; }

    /// <summary>This value's latest expiry ever, which a stale node may still use; null if it once had none.</summary>
    public long? LatestDueMs { get; private set; }

    /// <summary>Whether a write to this key got no reply.</summary>
    public bool IsLost { get; private set; }

    /// <summary>The node that replied last.</summary>
    public SimulatedNode? Node { get; set; }

    /// <summary>Records a new value and its expiry.</summary>
    public void Holds(string value, long? dueMs) => (Value, DueMs, LatestDueMs) = (value, dueMs, dueMs);

    /// <summary>Replaces the current value's expiry.</summary>
    public void Ends(long? dueMs) => (DueMs, LatestDueMs) = (dueMs, dueMs is { } due && LatestDueMs is { } latest ? Math.Max(due, latest) : null);

    /// <summary>Records a write's outcome. Returns true if the write ran.</summary>
    public bool Told(ClientAnswer answer)
    {
        if (answer is { Kind: AnswerKind.Done, Reply.IsError: true })
        {
            throw new OracleViolation($"a write of {name} was answered {answer.Reply.Text}");
        }

        IsLost |= answer.Kind == AnswerKind.Unknown;
        Node = answer.Node ?? Node;
        return answer.Kind == AnswerKind.Done;
    }

    /// <summary>Checks a read made when the owner's clock showed <paramref name="wallMs"/> or later.</summary>
    public void Seen(RespReply reply, long wallMs, bool isDurable)
    {
        if (reply.IsError || (isDurable && reply.Text != Value))
        {
            throw new OracleViolation($"{name} was read as {reply.Text}, and {Value ?? "nothing"} was its last value");
        }

        // If acknowledged writes can be lost with their primary, so can one that shortened the TTL.
        var due = isDurable ? DueMs : LatestDueMs;
        if (due + Slack < wallMs && reply.Text == Value)
        {
            throw new OracleViolation($"{name} = {Value} was to end at {due}, and its owner showed it at {wallMs} by its own clock");
        }
    }

    /// <summary>Checks a report that the key is absent. No owner's clock has passed the given time yet.</summary>
    public void Gone(string how, long latestMs)
    {
        if (Value is not null && (DueMs is null ? latestMs < long.MaxValue : DueMs - Slack > latestMs))
        {
            throw new OracleViolation(
                $"{how} says that {name} = {Value} is gone, "
                + (DueMs is { } due ? $"which was to end at {due}, and the latest of all clocks shows {latestMs}" : "which has no end"));
        }

        (Value, DueMs, LatestDueMs) = (null, null, null);
    }
}
