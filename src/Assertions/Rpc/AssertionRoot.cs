using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Service;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Rpc;

/// <summary>The Merkle root of a node's or range's assertions for <c>ExchangeRoots</c>. Computed on demand, and the
/// last result is cached until a record arrives.</summary>
/// <remarks>Scans the id index, one scan at a time: 0.5 s per million. Only for peers with no other method.</remarks>
internal sealed class AssertionRoot(AssertionService service)
{
    private Task _turn = Task.CompletedTask; // completes when the last in line is done
    private (ulong Through, RangeDescriptor? Range) _of;
    private (byte[] Root, long Count)? _last;

    /// <summary>The current root and assertion count of a range (null: the whole node). Throws if cancelled.</summary>
    public async Task<(byte[] Root, long Count)> GetAsync(RangeDescriptor? range, CancellationToken ended)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _turn, done.Task);
        try
        {
            ended.ThrowIfCancellationRequested();
            using var reader = service.Read();
            if (_last is null || _of != (reader.Through, range))
            {
                var fold = new MerkleFold();
                reader.VisitClaims(null, AssertionCalls.SubjectsOf(range, service), id =>
                {
                    fold.Add(id);
                    return true;
                }, ended);
                (_last, _of) = ((fold.Root(), fold.Count), (reader.Through, range));
            }

            return _last.Value;
        }
        finally
        {
            done.SetResult();
        }
    }
}
