namespace Trefoil.Security;

/// <summary>Passes each distinct warning on once a minute, and a bounded number of them. Any thread.</summary>
internal sealed class RepeatFilter(Action<string> warn, TimeProvider time)
{
    private const int MaxPerPeriod = 32;

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly HashSet<string> _seen = [];
    private long _since = time.GetTimestamp();

    public void Warn(string warning)
    {
        lock (_seen)
        {
            if (time.GetElapsedTime(_since) >= Period)
            {
                _since = time.GetTimestamp();
                _seen.Clear();
            }

            if (_seen.Count == MaxPerPeriod || !_seen.Add(warning))
            {
                return;
            }
        }

        warn(warning);
    }
}
