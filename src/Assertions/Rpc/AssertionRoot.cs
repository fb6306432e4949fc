using Trefoil.Assertions.Engine;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Rpc;

/// <summary>The root over the assertions of a node or of a range, as <c>ExchangeRoots</c> compares it: made when it is asked for, the last one kept until something arrives.</summary>
/// <remarks>One walk over the index of ids, and one at a time: half a second for a million. Only peers that know nothing else ask for it.</remarks>
internal sealed class AssertionRoot(AssertionService service)
{
    private Task _turn = Task.CompletedTask; // completes when the last in line is done
    private (ulong Through, RangeDescriptor? Range) _of;
    private (byte[] Root, long Count)? _last;

    /// <summary>The root as of now, and how many assertions it is over.</summary>
    /// <param name="range">Null: all that the node has.</param>
    /// <param name="ended">Nobody waits for it any more: it throws.</param>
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
