using System.Globalization;
using System.Text;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.ControlPlane.Seeds;

/// <summary>A node's vote on which seed founds the cluster. It is durable before any peer can read it.</summary>
/// <param name="Candidate">The node voted for.</param>
/// <param name="Round">Identifies one candidacy, so that votes for an abandoned one never count again.</param>
/// <param name="Address">The candidate's RESP address.</param>
/// <param name="WonAmong">The number of seeds, once this node has won; otherwise 0.</param>
internal sealed record FoundingVote(NodeId Candidate, ulong Round, HostPort Address, int WonAmong = 0)
{
    public const string FileName = "founding-vote";

    /// <summary>The node takes part in founding but has not voted.</summary>
    public static FoundingVote None { get; } = new(NodeId.None, 0, default);

    /// <summary>Reads the text form; null if it is malformed.</summary>
    public static FoundingVote? Parse(string text) => text.Split(' ') switch
    {
        ["none"] => None,
        [var id, var round, var address, var won]
            when NodeId.TryParse(id, out var candidate) && HostPort.TryParse(address, out var at)
            && ulong.TryParse(round, CultureInfo.InvariantCulture, out var number)
            && int.TryParse(won, CultureInfo.InvariantCulture, out var seeds) => new(candidate, number, at, seeds),
        _ => null,
    };

    /// <summary>The stored vote; null if its file is damaged.</summary>
    public static FoundingVote? Load(IDisk disk) => AtomicFile.Read(disk, FileName) switch
    {
        AtomicFileResult.Found found => Parse(Encoding.UTF8.GetString(found.Content.Span)),
        AtomicFileResult.Corrupt => null,
        _ => None,
    };

    public void Save(IDisk disk)
    {
        AtomicFile.Write(disk, FileName, Encoding.UTF8.GetBytes(ToString()));
        if (this == None)
        {
            disk.Delete(FileName); // Needs no sync: a missing file means the same.
        }
    }

    public bool AgreesWith(FoundingVote? other) => other?.Candidate == Candidate && other.Round == Round;

    public override string ToString() => this == None
        ? "none"
        : string.Create(CultureInfo.InvariantCulture, $"{Candidate} {Round} {Address} {WonAmong}");
}
