using Trefoil.Backup.Claims;
using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Backup.Points;
using Trefoil.Backup.Runs;
using Trefoil.Sharding;

namespace Trefoil.Backup.Standby;

/// <summary>The followers of a standby's data models, for one generation of its role.</summary>
internal sealed class StandbyModels
{
    private readonly ClaimFollower _claims;
    private readonly PointFollower _points;

    public StandbyModels(IClusterLink link, ClusterRole role, TimeProvider time)
    {
        var fenced = new FencedLink(link, role, time);
        (Generation, Keys, _claims, _points) = (role.Generation, new(fenced, time), new(fenced, time), new(fenced, time));
    }

    public ulong Generation { get; }

    public KeyFollower Keys { get; }

    public IReadOnlyList<IModelFollower> All => [Keys, _claims, _points];

    /// <inheritdoc cref="IModelFollower.ClockMs"/>
    public long ClockMs => All.Max(model => model.ClockMs);

    /// <summary><paramref name="timeOf"/> gives the time of a model by its name, and 0 for one that is off.</summary>
    public AppliedTimes TimesOf(Func<string, long> timeOf) =>
        new(timeOf(Keys.Name), timeOf(_claims.Name), timeOf(_points.Name), timeOf(BackupCluster.Settings));
}
