namespace Trefoil.KeyValue.Commands;

/// <summary>A total that any thread may add to with <c>++</c> and <c>+=</c>, and that is summed when read.</summary>
/// <remarks>Striped by thread, so that event loops do not write to the same cache line.</remarks>
internal sealed class Counter
{
    private const int Stripes = 16;
    private const int Stride = 64 / sizeof(long);

    // The first stride is padding: it shares a cache line with the array's length, which every thread reads.
    private readonly long[] _cells = new long[(Stripes + 2) * Stride];

    public long Value => _cells.Sum();

    private ref long Cell => ref _cells[((Environment.CurrentManagedThreadId & (Stripes - 1)) + 1) * Stride];

    public void operator +=(long amount) => Interlocked.Add(ref Cell, amount);

    public void operator ++() => Interlocked.Increment(ref Cell);

    public void Reset()
    {
        for (var stripe = 1; stripe <= Stripes; stripe++)
        {
            Volatile.Write(ref _cells[stripe * Stride], 0);
        }
    }
}
