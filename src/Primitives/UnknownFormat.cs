namespace Trefoil.Primitives;

/// <summary>Intact data that only a newer release can read. Going on without it would lose or fork state.</summary>
/// <param name="what">A clause that says where the data is and names its kind or version.</param>
internal sealed class UnknownFormat(string what) : InvalidOperationException(Refusal(what))
{
    /// <summary>The message of this exception, for code that returns refusals as values.</summary>
    public static string Refusal(string what) =>
        $"{what}, which this release does not support. Upgrade Trefoil on this node, and keep its data directory.";
}
