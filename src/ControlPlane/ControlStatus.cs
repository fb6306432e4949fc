using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Where a control node stands, for INFO and logs. Immutable.</summary>
/// <param name="Role">leader, follower, candidate, learner, or none for a member that does not keep the log.</param>
/// <param name="Term">Raft's term; 0 without a log.</param>
/// <param name="Leader">The leader as far as known.</param>
/// <param name="Voters">The nodes that vote, as far as known.</param>
/// <param name="Commit">Highest committed index known.</param>
/// <param name="Version">Version of the topology that this node shows.</param>
/// <param name="Elections">Elections this node has started since it was started.</param>
internal sealed record ControlStatus(
    string Role, ulong Term, NodeId Leader, IReadOnlyList<NodeId> Voters, ulong Commit, ulong Version, long Elections)
{
    /// <summary>This node has committed changes that the leader's log contradicts.</summary>
    internal bool HasDiverged { get; init; }

    internal IReadOnlyList<KeyValuePair<string, string>> InfoFields =>
    [
        new("raft_role", Role),
        new("raft_term", Term.ToString(CultureInfo.InvariantCulture)),
        new("raft_leader", Leader.IsNone ? "" : NodeRecord.RespIdOf(Leader)),
        new("raft_voters", string.Join(',', Voters.Select(NodeRecord.RespIdOf))),
        new("raft_commit", Commit.ToString(CultureInfo.InvariantCulture)),
        new("raft_elections_won", Elections.ToString(CultureInfo.InvariantCulture)),
    ];
}
