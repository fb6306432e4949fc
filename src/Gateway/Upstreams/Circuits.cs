using Trefoil.Primitives;

namespace Trefoil.Gateway.Upstreams;

/// <summary>The nodes that requests go to, and in which order they are asked.</summary>
internal sealed class Circuits(Prng random)
{
    private readonly Dictionary<HostPort, Circuit> _nodes = [];
    private IReadOnlyCollection<HostPort> _dead = [];

    public Circuit Of(HostPort node)
    {
        if (!_nodes.TryGetValue(node, out var circuit))
        {
            _nodes[node] = circuit = new Circuit();
        }

        return circuit;
    }

    /// <summary>Forgets nodes that are gone, and notes who is thought dead.</summary>
    public void Keep(IReadOnlyCollection<HostPort> nodes, IReadOnlyCollection<HostPort> dead)
    {
        _dead = dead;
        foreach (var gone in _nodes.Where(pair => !nodes.Contains(pair.Key) && pair.Value.Pending == 0).Select(pair => pair.Key).ToList())
        {
            _nodes.Remove(gone);
        }
    }

    /// <summary>How many are left alone now.</summary>
    public int CountOpen(TimeSpan now) => _nodes.Values.Count(circuit => circuit.IsOpen(now));

    /// <summary>How many requests are on their way.</summary>
    public int CountPending() => _nodes.Values.Sum(circuit => circuit.Pending);

    /// <summary>The node to ask: the one with less to do of two at random, of those that may be asked. Null if none of them is thought alive.</summary>
    /// <remarks>Never more than half of them are left alone: when most seem broken, it is more likely the way to them, and somebody has to be asked.</remarks>
    public HostPort? Choose(IReadOnlyList<HostPort> among, TimeSpan now)
    {
        if (_dead.Count > 0)
        {
            among = [.. among.Where(node => !_dead.Contains(node))];
        }

        if (among.Count == 0)
        {
            return null;
        }

        if (!IsAnyOpen(among, now))
        {
            return LessBusy(among);
        }

        var alone = among.Where(node => Of(node).IsOpen(now)).OrderByDescending(node => Of(node).OpenUntil).Take(among.Count / 2).ToList();
        return LessBusy([.. among.Where(node => !alone.Contains(node))]);
    }

    /// <summary>One of those that are thought dead; null if none is.</summary>
    public HostPort? ChooseDead(IReadOnlyList<HostPort> among)
    {
        List<HostPort> dead = [.. among.Where(_dead.Contains)];
        return dead.Count == 0 ? null : LessBusy(dead);
    }

    private bool IsAnyOpen(IReadOnlyList<HostPort> among, TimeSpan now)
    {
        for (var i = 0; i < among.Count; i++)
        {
            if (Of(among[i]).IsOpen(now))
            {
                return true;
            }
        }

        return false;
    }

    private HostPort LessBusy(IReadOnlyList<HostPort> open)
    {
        var (one, other) = (open[random.Below(open.Count)], open[random.Below(open.Count)]);
        return Of(other).Pending < Of(one).Pending ? other : one;
    }
}
