using System.Runtime.CompilerServices;
using Trefoil.Consensus.Membership;
using Trefoil.Primitives;

namespace Trefoil.Hosting.Services;

/// <summary>The latest member list, and the changes between two lists.</summary>
internal sealed class MemberList : ICluster
{
    private readonly Lock _lock = new();
    private volatile View _view = new([], NodeId.None, IsLast: false);

    public IReadOnlyList<ClusterMember> Members => _view.Live;

    /// <summary>The dead and those that have left are included.</summary>
    public IReadOnlyList<Member> All => _view.All;

    /// <summary>Any thread. <paramref name="members"/> is called under a lock, so an older list never wins.</summary>
    public void Publish(Func<IReadOnlyList<Member>> members, NodeId self, bool isLast = false)
    {
        lock (_lock)
        {
            if (members() is var all && (isLast || !ReferenceEquals(all, _view.All)) && !_view.IsLast)
            {
                (var before, _view) = (_view, new(all, self, isLast));
                before.Replaced.SetResult();
            }
        }
    }

    public async IAsyncEnumerable<MemberChange> WatchAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        Dictionary<NodeId, Member> known = [];
        for (var view = _view; !view.IsLast; view = _view)
        {
            foreach (var member in view.All)
            {
                MemberChangeKind? kind = (known.Remove(member.Id, out var before), member.State) switch
                {
                    (true, MemberState.Dead) => MemberChangeKind.Failed,
                    (true, MemberState.Left) => MemberChangeKind.Left,
                    (true, _) => member.AnnouncesTheSameAs(before!) ? null : MemberChangeKind.Updated,
                    (false, _) => member.IsLive ? MemberChangeKind.Joined : null,
                };
                if (kind is not null)
                {
                    yield return new(kind.Value, MemberMetadata.Show(member, view.Self));
                }
            }

            // These died so long ago that gossip has forgotten them.
            foreach (var member in known.Values)
            {
                yield return new(MemberChangeKind.Failed, MemberMetadata.Show(member, view.Self));
            }

            known = view.All.Where(member => member.IsLive).ToDictionary(member => member.Id);
            await view.Replaced.Task.WaitAsync(cancellationToken);
        }
    }

    private sealed record View(IReadOnlyList<Member> All, NodeId Self, bool IsLast)
    {
        public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IReadOnlyList<ClusterMember> Live =>
            field ??= [.. All.Where(member => member.IsLive).Select(member => MemberMetadata.Show(member, Self))];
    }
}
