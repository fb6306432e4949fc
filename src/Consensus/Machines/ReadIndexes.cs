namespace Trefoil.Consensus.Machines;

/// <summary>The leader's requests for a read index, each of which a quorum confirms.</summary>
internal sealed class ReadIndexes(MachineContext node)
{
    private readonly Dictionary<ulong, Action<ulong>> _waiting = []; // looked up, never walked
    private ulong _token;

    /// <summary>Calls back with the index, unless this node does not lead until then.</summary>
    public void Ask(Action<ulong> confirmed, bool isPatient = false)
    {
        if (node.Raft.ReadIndex(++_token, isPatient) == ReadIndexResult.Accepted)
        {
            _waiting.Add(_token, confirmed);
        }
    }

    public void Take(IReadOnlyList<ReadState> answers)
    {
        foreach (var answer in answers)
        {
            if (_waiting.Remove(answer.Token, out var confirmed) && !answer.IsLost)
            {
                confirmed(answer.Index);
            }
        }
    }
}
