using System.Globalization;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Planning;
using Trefoil.Wire.Resp;

namespace Trefoil.Admin.Snapshots;

/// <summary>One member. <paramref name="Line"/> is its entry on the most up-to-date node. <paramref name="Report"/> is
/// its own report, or null if it did not reply, in which case <paramref name="Failure"/> gives the reason.</summary>
internal sealed record MemberView(NodeLine Line, NodeReport? Report, string? Failure)
{
    /// <summary>How <see cref="Failure"/> begins if the member's address now belongs to another node.</summary>
    public const string OtherNode = "another node answers at";

    /// <summary>The fields of TREFOIL.PEER for <see cref="Stall"/> and <see cref="CutOffFrom"/>.</summary>
    public const string StallField = "disk-stall", CutOffField = "cut-off-from";

    /// <summary>Those for <see cref="DiskSpare"/>, <see cref="RangeBytes"/> and <see cref="MemberPorts"/>.</summary>
    public const string SpareField = "disk-spare", RangeBytesField = "range-bytes", PortsField = "member-ports";

    /// <summary>That for <see cref="ChosenSettings"/>.</summary>
    public const string ChosenField = "chosen-settings";

    /// <summary>The field of TREFOIL.PEER that a node has only while it knows of an unfinished restore.</summary>
    public const string RestoreField = "restore";

    /// <summary>How the fields for <see cref="Findings"/> and <see cref="Settings"/> begin.</summary>
    public const string FindingPrefix = "finding:", SettingPrefix = "setting:";

    /// <summary>What the node has found itself: texts by the code of their kind.</summary>
    public ILookup<string, string> Findings { get; init; } = FieldsWith(FindingPrefix, null);

    /// <summary>The cluster settings whose value an operator has chosen, as far as this node knows.</summary>
    public IReadOnlyList<string> ChosenSettings { get; init; } = [];

    /// <summary>The settings that a standalone cluster should share, unless they have their defaults.</summary>
    public ILookup<string, string> Settings { get; init; } = FieldsWith(SettingPrefix, null);

    /// <summary>The bytes that its disk takes before it refuses writes; null if it does not say.</summary>
    public long? DiskSpare { get; init; }

    /// <summary>The bytes that its claims and points take on the disk.</summary>
    public long RangeBytes { get; init; }

    /// <summary>The announced ports of its further key members; empty if it has the default ones.</summary>
    public IReadOnlyList<int> MemberPorts { get; init; } = [];

    /// <summary>The member's report of a hung disk; null if the disk responds or it was not queried.</summary>
    public string? Stall { get; init; }

    public bool HasRestoreMark { get; init; }

    /// <summary>The member's report of a full disk; null if it has room or was not queried.</summary>
    public string? DiskFull { get; init; }

    /// <summary>The ids of the members to which it cannot connect.</summary>
    public IReadOnlyList<string> CutOffFrom { get; init; } = [];

    /// <summary>The member's report of damaged stores; null if there are none or it was not queried.</summary>
    public string? Damage { get; init; }

    /// <summary>What the member has yet to hand over; null unless it is being removed.</summary>
    public string? Unsent { get; init; }

    /// <summary>The copies that the member's node lacks.</summary>
    public IReadOnlyList<CopyProgress> Copies { get; init; } = [];

    public string Id => Line.Id;

    public bool IsSuperseded => Failure?.StartsWith(OtherNode, StringComparison.Ordinal) == true;

    public HostPort Address => Line.Address;

    public bool IsPrimary => Line.IsPrimary;

    public string PrimaryId => Line.PrimaryId;

    public IReadOnlyList<SlotRange> Ranges => Line.Ranges;

    public int SlotCount => SlotRanges.Count(Line.Ranges);

    /// <summary>The member's zone; "" if it has none or did not reply.</summary>
    public string Zone => Report?.Zone ?? "";

    /// <summary>The failure domain: the zone, or the host if there is no zone.</summary>
    public string Domain => Zone.Length > 0 ? Zone : Address.Host;

    /// <summary>The cluster decides "failed" and "suspected"; "silent" replies to its peers but not to us.</summary>
    public string Health => (Line, Report) switch
    {
        ({ IsDead: true }, _) => "failed",
        ({ IsSuspect: true }, _) => "suspected",
        (_, null) => "silent",
        _ => "ok",
    };

    public string Role => IsPrimary ? "primary" : "replica";

    /// <summary>Adds the fields of the member's TREFOIL.PEER reply.</summary>
    public MemberView With(RespReply? peer) => this with
    {
        Damage = PeerField(peer, Departures.DamageField),
        Unsent = PeerField(peer, Departures.UnsentField),
        Copies = CopyField.Read(PeerField(peer, CopyField.Name)),
        Stall = PeerField(peer, StallField),
        HasRestoreMark = PeerField(peer, RestoreField) is not null,
        DiskFull = PeerField(peer, FullDisks.Field),
        DiskSpare = NumberIn(PeerField(peer, SpareField)),
        RangeBytes = NumberIn(PeerField(peer, RangeBytesField)) ?? 0,
        MemberPorts = [.. (PeerField(peer, PortsField)?.Split(',') ?? []).Select(port => (int)(NumberIn(port) ?? 0))],
        Findings = FieldsWith(FindingPrefix, peer),
        Settings = FieldsWith(SettingPrefix, peer),
        ChosenSettings = PeerField(peer, ChosenField)?.Split(',') ?? [],
        CutOffFrom = PeerField(peer, CutOffField)?.Split(',') ?? [],
    };

    public static string? PeerField(RespReply? reply, string name) =>
        reply?.Items?.Chunk(2).FirstOrDefault(pair => pair[0].Text == name)?[^1].Text;

    private static ILookup<string, string> FieldsWith(string prefix, RespReply? reply) => (reply?.Items ?? []).Chunk(2)
        .Where(pair => pair[0].Text?.StartsWith(prefix, StringComparison.Ordinal) == true)
        .ToLookup(pair => pair[0].Text![prefix.Length..], pair => pair[^1].Text ?? "");

    private static long? NumberIn(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
