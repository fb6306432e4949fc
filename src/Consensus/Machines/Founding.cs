namespace Trefoil.Consensus.Machines;

/// <summary>Elects the founder of a group among nodes that have none.</summary>
/// <remarks>
/// A candidate needs the pledges of <see cref="MachineConfig.Voters"/> nodes, itself included. A pledge is durable,
/// and only its candidate's word releases it. So two groups would need twice that many new nodes, in two sets that do
/// not see each other.
/// </remarks>
internal sealed class Founding(MachineContext node)
{
    /// <summary>How long the peers must stay the same, so that gossip can bring news of an existing group.</summary>
    private static readonly TimeSpan Stability = TimeSpan.FromMilliseconds(500);

    private readonly SortedDictionary<ulong, MachineMessage.Hello> _fresh = [];
    private ulong _attempt = (ulong)node.Identity.Boot << 32;
    private bool _isCandidate;
    private bool _hasSeenGroup;
    private TimeSpan _stableFrom = node.Now + Stability;

    public MachineMessage.Hello Hello => new(_attempt, _isCandidate ? new(node.Id, _attempt) : node.Identity.Pledge);

    public void PeersChanged()
    {
        _stableFrom = node.Now + Stability;
        foreach (var gone in _fresh.Keys.Where(id => !node.Peers.ContainsKey(id)).ToList())
        {
            _fresh.Remove(gone);
        }
    }

    public void SawGroup() => (_hasSeenGroup, _isCandidate) = (true, false);

    /// <summary>Takes the greeting of a node that has no group.</summary>
    public void Take(ulong from, MachineMessage.Hello hello)
    {
        _fresh[from] = hello;
        var pledge = node.Identity.Pledge;
        if (pledge.Candidate == from && hello.Attempt >= pledge.Attempt && hello.Pledge != pledge)
        {
            pledge = default;
        }

        if (pledge == default && hello.Pledge.Candidate == from && from < node.Id && MayFound())
        {
            (pledge, _isCandidate) = (hello.Pledge, false);
        }

        if (pledge != node.Identity.Pledge)
        {
            node.Save(node.Identity with { Pledge = pledge });
        }
    }

    /// <summary>The first voters, once this node has been elected.</summary>
    public ulong[]? Tick()
    {
        var voters = node.Config.Voters;
        var isFirst = MayFound() && node.Identity.Pledge == default && node.Peers.Count + 1 >= voters
            && node.Peers.Keys.All(id => id > node.Id && _fresh.ContainsKey(id));
        _attempt += isFirst && !_isCandidate ? 1UL : 0;
        _isCandidate = isFirst;
        ulong[] helpers =
            [.. _fresh.Where(each => each.Value.Pledge == new Pledge(node.Id, _attempt)).Select(each => each.Key)];
        return _isCandidate && helpers.Length + 1 >= voters ? [node.Id, .. helpers.Take(voters - 1)] : null;
    }

    private bool MayFound() => node.Config.MayFound && !_hasSeenGroup && node.Now >= _stableFrom;
}
