using Trefoil.Sharding;

namespace Trefoil.Node.Drivers.Peers;

/// <summary>Brings the result of a proposal back to the driver that made it.</summary>
internal static class ProposalResults
{
    /// <summary>When the proposal has a result, posts the input that it translates to, if there is one.</summary>
    public static void Post<T>(Task<CommandResult> proposal, Func<CommandResult, T?> translate, Action<T> post)
        where T : class => proposal.ContinueWith(
            outcome =>
            {
                if (outcome.IsCompletedSuccessfully && translate(outcome.Result) is { } input)
                {
                    post(input);
                }
            },
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}
