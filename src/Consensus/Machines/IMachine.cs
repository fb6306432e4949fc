using Trefoil.Storage.Files;

namespace Trefoil.Consensus.Machines;

/// <summary>The application's deterministic state, which <see cref="MachineNode"/> replicates.</summary>
internal interface IMachine
{
    Outcome Apply(ReadOnlySpan<byte> command);

    /// <summary>Runs a read, and keeps its result until the token is answered. It may be run again before that.</summary>
    void Read(object token);

    /// <summary>Fixes the present state. The result writes it, on another thread.</summary>
    Action<RaftSnapshotWriter> Capture();

    /// <summary>Replaces the state with the data from this offset on.</summary>
    void Restore(SnapshotData snapshot, long offset);

    /// <summary>The state, or the lowest version among the members, may have changed.</summary>
    void Changed(int groupVersion);
}

/// <summary>How a request ended. The first two are stored in snapshots.</summary>
internal enum OutcomeKind : byte
{
    Done = 0,

    /// <summary>The state machine rejected the command, on every node.</summary>
    Failed = 1,

    /// <summary>The request had no effect.</summary>
    Refused,

    /// <summary>The request may have taken effect, or may still do so.</summary>
    Unknown,
}

/// <summary>The end of a request, with a result if it is done and a message otherwise.</summary>
internal readonly record struct Outcome(OutcomeKind Kind, byte[] Result, string Message)
{
    public static Outcome Done(byte[] result) => new(OutcomeKind.Done, result, "");

    public static Outcome Failed(string message) => new(OutcomeKind.Failed, [], message);

    public static Outcome Refused(string message) => new(OutcomeKind.Refused, [], message);

    public static Outcome Unknown(string message) => new(OutcomeKind.Unknown, [], message);
}
