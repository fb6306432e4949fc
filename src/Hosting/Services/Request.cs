using Trefoil.Consensus.Machines;

namespace Trefoil.Hosting.Services;

/// <summary>The token of a request to the core.</summary>
internal interface IRequest
{
    void End(Outcome outcome);
}

/// <summary>A request whose caller continues on the thread pool.</summary>
/// <param name="finish">Makes the result, on Raft's thread.</param>
internal sealed class Request<T>(Func<byte[], T> finish)
    : TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously), IRequest
{
    public void End(Outcome outcome)
    {
        try
        {
            _ = outcome.Kind switch
            {
                OutcomeKind.Done => TrySetResult(finish(outcome.Result)),
                OutcomeKind.Unknown => TrySetException(new TimeoutException(outcome.Message)),
                _ => TrySetException(new InvalidOperationException(outcome.Message)),
            };
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            TrySetException(error);
        }
    }
}
