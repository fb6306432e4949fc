namespace Trefoil.TimeSeries.Gather;

/// <summary>What one node says to one question. Disposed before its end, the node stops.</summary>
internal abstract class PartStream : IDisposable
{
    /// <summary>The next part comes from elsewhere; else it is computed when it is asked for.</summary>
    public abstract bool IsRemote { get; }

    /// <summary>The next part; null if it has not come yet. The last is <see cref="Part.End"/>, <see cref="Part.Behind"/>, <see cref="Part.Refused"/> or <see cref="Part.Lost"/>.</summary>
    public abstract Part? Next();

    /// <inheritdoc/>
    public abstract void Dispose();
}

/// <summary>An answer that is computed here.</summary>
internal sealed class LocalParts(IEnumerable<Part> parts) : PartStream
{
    private readonly IEnumerator<Part> _parts = parts.GetEnumerator();

    public override bool IsRemote => false;

    public override Part? Next() => _parts.MoveNext() ? _parts.Current : new Part.Lost("it ended early");

    public override void Dispose() => _parts.Dispose();
}
