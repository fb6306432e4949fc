using System.Net.Sockets;
using Trefoil.KeyValue.Cluster;

namespace Trefoil.Node.Cluster;

/// <summary>What this node knows about its link to one member, and when to test it. Pure.</summary>
/// <remarks>
/// The test is a TCP connect. A member's kernel accepts it if the process is busy or paused, and refuses it if the
/// process has ended, so neither is taken for a broken link.
/// </remarks>
internal sealed class Link
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private TimeSpan _nextTest;
    private TimeSpan? _refusedAt;
    private bool _wasHeard;

    public bool IsBroken { get; private set; }

    /// <summary>Whether a test is due. If so, it counts as begun.</summary>
    /// <param name="now">On the clock of <paramref name="heardAt"/>.</param>
    /// <param name="state">What the failure detector says about the member.</param>
    /// <param name="isDoubted">Whether the member has failed to answer something.</param>
    /// <param name="heardAt">When it last answered a probe, directly or through another member.</param>
    public bool BeginTest(TimeSpan now, NodeLiveness state, bool isDoubted, TimeSpan? heardAt)
    {
        if (!IsBroken && (state == NodeLiveness.Alive ? !isDoubted : state == NodeLiveness.Dead))
        {
            _refusedAt = null;
            return false;
        }

        if (now < _nextTest)
        {
            return false;
        }

        (_nextTest, _wasHeard) = (now + Pause, state == NodeLiveness.Alive && heardAt > _refusedAt);
        return true;
    }

    public void EndTest(TimeSpan now, SocketError outcome)
    {
        // A member that answers between two refusals is running, so it is a firewall that refuses.
        var isRefused = outcome == SocketError.ConnectionRefused;
        _refusedAt = isRefused ? _refusedAt ?? now : null;
        IsBroken = isRefused ? _wasHeard : outcome is SocketError.TimedOut or SocketError.HostUnreachable
            or SocketError.NetworkUnreachable or SocketError.HostDown or SocketError.NetworkDown;
    }
}
