using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Service;

/// <summary>Removes redacted content from all files of a node, in the background. Thread-safe.</summary>
internal interface IClaimPurger
{
    /// <summary>The value of <see cref="StoreCounts.Redactions"/> when the last complete purge began.</summary>
    long Purged { get; }

    /// <summary>Claims have been removed from the store.</summary>
    void Request();

    /// <summary>Ends the rest between two purges, because somebody is waiting.</summary>
    void Hurry();

    /// <summary>The claims of a selection that are in this node's hints, and not redacted.</summary>
    List<AssertionId> Hinted(KeySelection selection);
}
