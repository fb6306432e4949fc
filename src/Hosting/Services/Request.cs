using Trefoil.Consensus.Machines;

namespace Trefoil.Hosting.Services;

/// <summary>The token of a request to the core.</summary>
internal interface IRequest
{
    /// <summary>Computes the result of a read, on the state machine's thread.</summary>
    void Run();

    void End(Outcome outcome);
}

/// <summary>A request whose caller continues on the thread pool.</summary>
internal sealed class Request<T>() : TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously), IRequest
{
    private T _value = default!;
    private Exception? _error;

    /// <summary>The application's callback, for a read.</summary>
    public Func<T>? Read { get; init; }

    /// <summary>Makes the result from that of a command.</summary>
    public Func<byte[], T>? Convert { get; init; }

    public void Run()
    {
        try
        {
            (_value, _error) = (Task.IsCompleted ? default! : Read!(), null);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            _error = error;
        }
    }

    public void End(Outcome outcome) => _ = outcome.Kind switch
    {
        OutcomeKind.Done when _error is not null => TrySetException(_error),
        OutcomeKind.Done => TrySetResult(Convert is null ? _value : Convert(outcome.Result)),
        OutcomeKind.Unknown => TrySetException(new TimeoutException(outcome.Message)),
        _ => TrySetException(new InvalidOperationException(outcome.Message)),
    };
}
