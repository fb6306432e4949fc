using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>One line of a batch, and what became of it.</summary>
internal sealed class BatchLine
{
    /// <summary>As it came.</summary>
    public ReadOnlyMemory<byte> Text { get; init; }

    /// <summary>What it says; null if it was refused.</summary>
    public PostedAssertion? Posted { get; init; }

    /// <summary>The records of an exported claim, with their times; null if it has no history.</summary>
    public List<Record>? History { get; init; }

    /// <summary>Why not.</summary>
    public Invalid? Refusal { get; set; }

    /// <summary>The result that another node gave for it; empty: this one gives it.</summary>
    public ReadOnlyMemory<byte> Answer { get; set; }

    /// <summary>This node is to store it.</summary>
    public bool IsForHere => Refusal is null && Answer.IsEmpty;

    /// <summary>The place of its first record among those of the batch.</summary>
    public int FirstRecord { get; set; }

    /// <summary>When it was accepted.</summary>
    public HybridTime At { get; set; }

    /// <summary>What it was written with.</summary>
    public RangeWrite? Write { get; set; }
}
