using Trefoil.KeyValue.Output;

namespace Trefoil.Gateway.Keys;

/// <summary>The limits and the shared messages of the output of a gateway's Redis clients. Thread-safe.</summary>
internal sealed class ClientOutput(long bufferLimit, TimeProvider time)
{
    /// <summary>A quarter of the heap, because a buffer takes up to three times its length while it grows.</summary>
    public OutputBudget Budget { get; } = new()
    {
        Limit = Math.Min(
            GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4, Math.Max(OutputBudget.DefaultLimit, bufferLimit)),
    };

    public RecentMessages Messages { get; } = new();

    /// <summary>The maximum buffered bytes of one client's commands, or of its replies.</summary>
    public long BufferLimit => bufferLimit;

    /// <summary>For the log: why a client was closed at <see cref="BufferLimit"/>.</summary>
    public string BufferOverflow => $"more than {bufferLimit} bytes of its commands or replies are waiting. "
        + "Send smaller pipelines, or raise client_query_buffer_limit";

    public OutputAccount Open(IOutputClient client) => new(Budget, client, time);
}
