using System.Globalization;
using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>What a cluster does in a pair of sites. Only an active one takes writes.</summary>
internal enum RoleKind
{
    Active,

    /// <summary>It was active, and has stopped taking writes so that its standby can take over.</summary>
    Sealed,

    /// <summary>It is becoming a standby, and has only a part of its source's backup. It serves no reads.</summary>
    Copying,

    /// <summary>It applies the archive of its source.</summary>
    Standby,
}

/// <summary>The Unix time through which a standby has each model's changes; 0 for a model that is off.</summary>
internal readonly record struct AppliedTimes(long KeysMs, long ClaimsMs, long PointsMs, long SettingsMs)
{
    /// <summary>The time through which it has all of them; 0 if it has none.</summary>
    public long AllMs => new[] { KeysMs, ClaimsMs, PointsMs, SettingsMs }.Where(ms => ms > 0).DefaultIfEmpty().Min();
}

/// <summary>A cluster's role, and a standby's progress. It is a cluster setting, without which a cluster is
/// active.</summary>
/// <remarks>
/// The value is the generation that the change was based on, then the members in their order, separated by spaces.
/// </remarks>
/// <param name="Kind">The role.</param>
/// <param name="Generation">Rises with each change of the role. A call that applies changes names it.</param>
/// <param name="Peer">The other cluster of the pair; none if there never was one.</param>
internal sealed record ClusterRole(RoleKind Kind, ulong Generation, ClusterId Peer)
{
    public const string Key = "role";
    public const string Conflict = "TRYAGAIN The cluster's role was changed at the same time";

    public const string NotSharded = "ERR Only an active cluster can become sharded";

    private const string Absent = "-";
    private const int Words = 17;
    private const int MaxProblemChars = 800;

    public static ClusterRole Initial { get; } = new(RoleKind.Active, 0, ClusterId.None);

    /// <summary>The id of the backup that a standby began with.</summary>
    public string Backup { get; init; } = "";

    /// <summary>A gap in the archive that ended by this Unix time lies before that backup, and does no harm.</summary>
    public long CoveredMs { get; init; }

    /// <summary>The source's shard and the position in its log at which this generation's keys began.</summary>
    public (NodeId Shard, ulong Epoch, ulong Lsn) KeysFrom { get; init; }

    /// <summary>The last segment of the source's archive that is applied in every model.</summary>
    public long Segment { get; init; }

    /// <summary>The checksum of that segment; empty if it was not read.</summary>
    public string Checksum { get; init; } = "";

    /// <summary>A cluster that has stopped following keeps the last of these.</summary>
    public AppliedTimes Applied { get; init; }

    /// <summary>The latest hybrid clock time of all that was applied. The nodes' clocks stay beyond it.</summary>
    public long ClockMs { get; init; }

    /// <summary>Why the follower has stopped; empty unless it has.</summary>
    public string Problem
    {
        get;
        init => field = string.Concat(value.EnumerateRunes().Take(MaxProblemChars));
    } = "";

    public bool IsActive => Kind == RoleKind.Active;

    /// <summary>Its data comes from <see cref="Peer"/>.</summary>
    public bool Follows => Kind is RoleKind.Copying or RoleKind.Standby;

    public string Name => Kind switch
    {
        RoleKind.Active => "active",
        RoleKind.Sealed => "sealed",
        RoleKind.Copying => "copying",
        _ => "standby",
    };

    /// <summary>Why clients cannot write; null if they can.</summary>
    public string? WriteRefusal => Kind switch
    {
        RoleKind.Active => null,
        RoleKind.Sealed => "this cluster is sealed, because its standby takes over: write to the active cluster",
        _ => "this cluster is a standby: write to the active cluster",
    };

    /// <summary>Why clients cannot read; null if they can.</summary>
    public string? ReadRefusal =>
        Kind == RoleKind.Copying ? "this standby is still copying its source's backup: try again later" : null;

    public static ClusterRole Of(Topology topology) => Parse(topology.SettingOf(Key))?.Role ?? Initial;

    /// <summary>Reads a cluster's id from its hexadecimal form.</summary>
    public static ClusterId? IdOf(string text) => NodeId.TryParse(text, out var id) ? new(id.High, id.Low) : null;

    /// <summary>Refuses a change that is based on another generation, and progress that goes back.</summary>
    public static string? ProblemOf(Topology topology, TopologyCommand.SetSetting set)
    {
        if (set.Key != Key || FeatureLevel.Of(topology) < FeatureLevel.Standby)
        {
            return null;
        }

        if (Parse(set.Value) is not var (basedOn, next))
        {
            return Refusals.InvalidSetting;
        }

        return Of(topology).MayBecome(next, basedOn) ? null : Conflict;
    }

    /// <summary>Null if the text is malformed.</summary>
    public static (ulong BasedOn, ClusterRole Role)? Parse(string? text)
    {
        if (text?.Split(' ', Words) is not { Length: Words } words)
        {
            return null;
        }

        var (next, isValid) = (0, true);
        var (basedOn, kind) = ((ulong)Number(), Number());
        var role = new ClusterRole((RoleKind)kind, (ulong)Number(), Cluster())
        {
            Backup = Word(),
            CoveredMs = Number(),
            KeysFrom = (Id(), (ulong)Number(), (ulong)Number()),
            Segment = Number(),
            Checksum = Word(),
            Applied = new(Number(), Number(), Number(), Number()),
            ClockMs = Number(),
            Problem = words[^1],
        };
        var isKnown = kind <= (long)RoleKind.Standby;
        return isValid && isKnown && role.ClockMs < HybridTime.MaxPhysicalMs ? (basedOn, role) : null;

        string Word() => words[next++] is var word && word == Absent ? "" : word;

        long Number()
        {
            isValid &= long.TryParse(Word(), NumberStyles.None, CultureInfo.InvariantCulture, out var number);
            return number;
        }

        NodeId Id()
        {
            isValid &= NodeId.TryParse(Word(), out var id);
            return id;
        }

        ClusterId Cluster() => Id() is var id ? new(id.High, id.Low) : default;
    }

    public bool MayBecome(ClusterRole next, ulong basedOn)
    {
        var isProgress = (next.Generation, next.Kind, next.Peer) == (Generation, Kind, Peer) && next.Segment >= Segment;
        return basedOn == Generation && (next.Generation > Generation || isProgress);
    }

    /// <summary>The next generation with another role. Only the times carry over.</summary>
    public ClusterRole Become(RoleKind kind, ClusterId peer) =>
        new(kind, Generation + 1, peer) { Applied = Applied, ClockMs = ClockMs };

    /// <summary>The setting's value for a change from the generation <paramref name="basedOn"/>.</summary>
    public string Encode(ulong basedOn) => string.Create(
        CultureInfo.InvariantCulture,
        $"{basedOn} {(int)Kind} {Generation} {Peer} {OrAbsent(Backup)} {CoveredMs} {KeysFrom.Shard} {KeysFrom.Epoch} "
        + $"{KeysFrom.Lsn} {Segment} {OrAbsent(Checksum)} {Applied.KeysMs} {Applied.ClaimsMs} {Applied.PointsMs} "
        + $"{Applied.SettingsMs} {ClockMs} {Problem}");

    private static string OrAbsent(string word) => word.Length == 0 ? Absent : word;
}
