namespace Trefoil.Http;

/// <summary>Refuses what a cluster's role or an unfinished restore does not allow, and counts the clients' writes in
/// progress. Thread-safe.</summary>
/// <remarks>A write is counted before it reads the role. So once the role refuses writes and none is counted, no
/// further write can be stored.</remarks>
internal sealed class RoleGate(Func<string?> writeRefusal, Func<string?> readRefusal)
{
    private int _writes;

    public bool HasWrites => Interlocked.CompareExchange(ref _writes, 0, 0) > 0;

    /// <summary>Why clients cannot write; null if they can.</summary>
    public string? WriteRefusal() => writeRefusal();

    /// <summary>Why clients cannot read; null if they can.</summary>
    public string? ReadRefusal() => readRefusal();

    /// <summary>Counts a write until the result is disposed, also one that is refused.</summary>
    public Write BeginWrite()
    {
        Interlocked.Increment(ref _writes);
        return new(this, WriteRefusal());
    }

    internal readonly struct Write(RoleGate? gate, string? refusal) : IDisposable
    {
        /// <summary>Null if the write may go on.</summary>
        public string? Refusal => refusal;

        public void Dispose()
        {
            if (gate is not null)
            {
                Interlocked.Decrement(ref gate._writes);
            }
        }
    }
}
