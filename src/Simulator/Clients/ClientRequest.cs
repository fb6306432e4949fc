using System.Globalization;
using Trefoil.Simulator.Nodes;
using Trefoil.Wire.Resp;

namespace Trefoil.Simulator.Clients;

/// <summary>One command or one MULTI/EXEC transaction on keys of one slot, sent in one piece.</summary>
/// <remarks>If <c>ChangesNothing</c>, it may be resent after an unanswered attempt. <c>Commands</c> include their
/// names, and only the last reply of a transaction counts.</remarks>
internal sealed record ClientRequest(int Slot, bool ChangesNothing, IReadOnlyList<IReadOnlyList<string>> Commands)
{
    public ClientSession Session { get; init; }

    public static ClientRequest Read(int slot, params string[] command) => new(slot, true, [command]);

    public static ClientRequest Write(int slot, params string[] command) => new(slot, false, [command]);

    public override string ToString() => string.Join("; ", Commands.Select(command => string.Join(' ', command)));
}

/// <summary>What a connection is set up for. A client keeps one of each kind to a node.</summary>
internal enum ClientSession : byte
{
    /// <summary>Nothing. In a standalone cluster it is relayed to the primary.</summary>
    Plain,

    /// <summary>It stays on the node that was dialed.</summary>
    Local,

    /// <summary>As <see cref="Local"/>, and a replica answers its reads.</summary>
    ReadOnly,

    /// <summary>As <see cref="Plain"/>, in a database that no other kind uses. It selects that only once.</summary>
    OwnDatabase,
}

/// <summary>The final outcome of a request, as the client sees it.</summary>
internal enum AnswerKind : byte
{
    /// <summary>Executed; <see cref="ClientAnswer.Reply"/> has the result.</summary>
    Done,

    /// <summary>Refused or never sent, so it has not run and never will.</summary>
    NotDone,

    /// <summary>Sent, but no reply arrived.</summary>
    Unknown,
}

/// <summary>The last attempt at a request. Earlier attempts certainly did not run.</summary>
/// <remarks><c>Reply</c> is the last command's reply, if known. <c>Returned</c> is the time of the reply or of giving
/// up. <c>CalledWallMs</c> is <see cref="ClusterClient.OwnerWallMs"/> when the attempt was sent.</remarks>
internal sealed record ClientAnswer(AnswerKind Kind, RespReply? Reply, TimeSpan Called, TimeSpan Returned, SimulatedNode? Node, long CalledWallMs)
{
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{(Kind == AnswerKind.Done ? "=" : Kind == AnswerKind.Unknown ? "unknown" : "refused:")} {Show(Reply)}, sent {Called.TotalSeconds:F4}");

    private static string Show(RespReply? reply) => reply is null ? "no answer"
        : reply.Items is { } items ? $"[{string.Join(' ', items.Select(Show))}]" : reply.Text ?? "nothing";
}
