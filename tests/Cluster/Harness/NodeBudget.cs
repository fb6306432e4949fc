namespace Trefoil.Cluster.Harness;

/// <summary>Limits how many nodes run at once. Requests are admitted in the order of their arrival.</summary>
/// <remarks>
/// An owner that already has nodes gets more at once, because two that wait for each other's would never end.
/// A request that exceeds the whole budget is admitted when nothing else runs.
/// </remarks>
internal sealed class NodeBudget(int limit)
{
    private readonly Lock _gate = new();
    private readonly List<Grant> _grants = [];

    /// <summary>Completes once the nodes may start. Disposing the result returns them.</summary>
    public Task<IDisposable> TakeAsync(string owner, int nodes)
    {
        var grant = new Grant(this, owner, nodes);
        lock (_gate)
        {
            _grants.Add(grant);
            Admit();
        }

        return grant.Admission.Task;
    }

    private void Return(Grant grant)
    {
        lock (_gate)
        {
            _grants.Remove(grant);
            Admit();
        }
    }

    private void Admit()
    {
        var running = _grants.FindAll(grant => grant.Admission.Task.IsCompleted);
        var isFirstInLine = true;
        foreach (var grant in _grants.Except(running).ToList())
        {
            var fits = running.Count == 0 || running.Sum(other => other.Nodes) + grant.Nodes <= limit;
            var hasNodes = running.Exists(other => other.Owner == grant.Owner);
            if (hasNodes || (isFirstInLine && fits))
            {
                running.Add(grant);
                grant.Admission.SetResult(grant);
            }
            else
            {
                isFirstInLine = false;
            }
        }
    }

    private sealed class Grant(NodeBudget budget, string owner, int nodes) : IDisposable
    {
        public string Owner => owner;

        public int Nodes => nodes;

        public TaskCompletionSource<IDisposable> Admission { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose() => budget.Return(this);
    }
}
