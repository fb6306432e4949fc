using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;
using Trefoil.Wire.Resp;

namespace Trefoil.Admin.Snapshots;

/// <summary>One member: what the cluster says of it, and what it says itself.</summary>
/// <param name="Line">By the node that knows most.</param>
/// <param name="Report">Its own words; null if it did not answer.</param>
/// <param name="Failure">Why it did not answer.</param>
internal sealed record MemberView(NodeLine Line, NodeReport? Report, string? Failure)
{
    /// <summary>How <see cref="Failure"/> begins if the member's address now belongs to another node.</summary>
    public const string OtherNode = "another node answers at";

    /// <summary>The fields of TREFOIL.PEER for <see cref="Stall"/> and <see cref="CutOffFrom"/>.</summary>
    public const string StallField = "disk-stall", CutOffField = "cut-off-from";

    /// <summary>What it says about its hung disk; null if the disk answers, or it was not asked.</summary>
    public string? Stall { get; init; }

    /// <summary>The ids of the members to which it cannot connect.</summary>
    public IReadOnlyList<string> CutOffFrom { get; init; } = [];

    /// <summary>What it says about damage in its stores; null if there is none, or it was not asked.</summary>
    public string? Damage { get; init; }

    /// <summary>What it has yet to hand over; null unless it is being removed.</summary>
    public string? Unsent { get; init; }

    public string Id => Line.Id;

    public bool IsSuperseded => Failure?.StartsWith(OtherNode, StringComparison.Ordinal) == true;

    public HostPort Address => Line.Address;

    public bool IsPrimary => Line.IsPrimary;

    public string PrimaryId => Line.PrimaryId;

    public IReadOnlyList<SlotRange> Ranges => Line.Ranges;

    public int SlotCount => SlotRanges.Count(Line.Ranges);

    /// <summary>"" if it has none, or did not answer.</summary>
    public string Zone => Report?.Zone ?? "";

    /// <summary>What fails together: the zone, and without one the host.</summary>
    public string Domain => Zone.Length > 0 ? Zone : Address.Host;

    /// <summary>failed and suspected are the cluster's judgement; silent: it answers the others and not us.</summary>
    public string Health => (Line, Report) switch
    {
        ({ IsDead: true }, _) => "failed",
        ({ IsSuspect: true }, _) => "suspected",
        (_, null) => "silent",
        _ => "ok",
    };

    public string Role => IsPrimary ? "primary" : "replica";

    /// <summary>Adds what it said in reply to TREFOIL.PEER.</summary>
    public MemberView With(RespReply? peer) => this with
    {
        Damage = PeerField(peer, Departures.DamageField),
        Unsent = PeerField(peer, Departures.UnsentField),
        Stall = PeerField(peer, StallField),
        CutOffFrom = PeerField(peer, CutOffField)?.Split(',') ?? [],
    };

    /// <summary>One field of a reply to TREFOIL.PEER.</summary>
    public static string? PeerField(RespReply? reply, string name) =>
        reply?.Items?.Chunk(2).FirstOrDefault(pair => pair[0].Text == name)?[^1].Text;
}
