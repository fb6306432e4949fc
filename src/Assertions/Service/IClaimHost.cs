using Trefoil.Http;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Service;

/// <summary>What claims need to know of the node that serves them. Any thread; nothing here blocks.</summary>
internal interface IClaimHost
{
    /// <summary>The cluster's <see cref="Sharding.FeatureLevel"/>.</summary>
    int Level { get; }

    /// <summary>Why this node serves no claims, such as before joining or after leaving; null if it does.</summary>
    string? NotJoined { get; }

    RoleGate Role { get; }

    DiskGate Disk { get; }

    WorkingMemory Memory { get; }

    /// <summary>Whether the disk is hung, in which case reading the clock would block.</summary>
    bool DiskHangs { get; }

    /// <summary>How long the process has run without a pause.</summary>
    TimeSpan AwakeFor { get; }

    /// <summary>Why writes are refused until a peer has confirmed the clock; null if they are not.</summary>
    string? ClockDoubt { get; }

    /// <summary>
    /// The Unix time through which this cluster has the claims of its present or former source; 0 if it had none.
    /// </summary>
    long SourceThroughMs { get; }

    /// <summary>Whether a node's disk is too full for new claims.</summary>
    bool LacksRoom(NodeId node);
}
