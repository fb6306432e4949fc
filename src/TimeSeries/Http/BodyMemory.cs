using Trefoil.Http;

namespace Trefoil.TimeSeries.Http;

/// <summary>Memory that the bodies of writes may take, all together: many large ones at once are refused, not taken until there is none left.</summary>
internal sealed class BodyMemory
{
    /// <summary>The default limit: eight bodies of the default largest size.</summary>
    public const long MaxBytes = 8L * WriteBody.MaxBytes;

    private readonly BodyBudget _budget = new(MaxBytes);

    /// <summary>Bytes that are taken now.</summary>
    public long Taken => _budget.Taken;

    /// <summary>Takes bytes; false, and none taken, if there are not as many left.</summary>
    public bool TryTake(long bytes) => _budget.TryTake(bytes);

    /// <summary>Gives bytes back.</summary>
    public void Return(long bytes) => _budget.Return(bytes);
}
