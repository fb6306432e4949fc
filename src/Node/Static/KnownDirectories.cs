using Google.Protobuf;
using Trefoil.Node.Upkeep.Messages;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Static;

/// <summary>The data directories by which the nodes of a static cluster know each other. One thread at a time.</summary>
/// <remarks>An empty directory cannot show whether its node is new or was wiped, but a peer that remembers another
/// directory can. The node then creates <see cref="LossFile"/>, which the operator deletes to accept the loss.</remarks>
internal sealed class KnownDirectories
{
    public const string LossFile = "data-lost";

    private const string StateFile = "known-nodes";

    private readonly IDisk _disk;
    private readonly NodeId _self;
    private readonly KnownNodes _known;

    private KnownDirectories(IDisk disk, NodeId self, KnownNodes known) => (_disk, _self, _known) = (disk, self, known);

    public bool IsLossOpen => _disk.Exists(LossFile);

    /// <summary>No peer has been met with this directory.</summary>
    public bool IsNew => _known.Peers.Count == 0;

    /// <summary>Forgets the nodes that have left the cluster file. Returns null and the reason if the file is damaged.</summary>
    public static KnownDirectories? Open(IDisk disk, NodeId self, IEnumerable<NodeId> peers, Prng random, out string refusal)
    {
        var stored = AtomicFile.Read(disk, StateFile);
        if (stored is AtomicFileResult.Corrupt corrupt)
        {
            refusal = $"{corrupt.Refusal} It holds no data. Delete it, start the node, and then delete '{LossFile}'.";
            return null;
        }

        var known = stored is AtomicFileResult.Found found
            ? KnownNodes.Parser.ParseFrom(found.Content.Span)
            : new KnownNodes { Directory = random.Next() | 1 };
        var gone = known.Peers.Keys.Except(peers.Select(peer => $"{peer}")).ToList();
        gone.ForEach(peer => known.Peers.Remove(peer));
        var directories = new KnownDirectories(disk, self, known);
        if (stored is AtomicFileResult.Missing || gone.Count > 0)
        {
            directories.Save();
        }

        refusal = "";
        return directories;
    }

    public Introduction IntroductionTo(NodeId peer) => new()
    {
        Node = $"{_self}",
        Addressee = $"{peer}",
        Directory = _known.Directory,
        FormerDirectories = { _known.FormerDirectories },
        IsLossOpen = IsLossOpen,
        YourDirectory = _known.Peers.GetValueOrDefault($"{peer}"),
    };

    public void Take(Introduction peer)
    {
        var own = peer.YourDirectory;
        if (own != 0 && own != _known.Directory && !_known.FormerDirectories.Contains(own))
        {
            // In this order, a crash cannot make the loss count as accepted.
            _disk.Open(LossFile, create: true).Dispose();
            _disk.SyncDirectory("");
            _known.FormerDirectories.Add(own);
            Save();
        }

        // Until a loss is accepted, the operator can still put the old directory back.
        var isKnown = _known.Peers.TryGetValue(peer.Node, out var remembered);
        if (!peer.IsLossOpen && (!isKnown || peer.FormerDirectories.Contains(remembered)))
        {
            _known.Peers[peer.Node] = peer.Directory;
            Save();
        }
    }

    private void Save() => AtomicFile.Write(_disk, StateFile, _known.ToByteArray());
}
