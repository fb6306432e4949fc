namespace Trefoil.Backup.Runs;

/// <summary>Adds up the progress of one model in one phase. Thread-safe.</summary>
internal sealed class ProgressMeter(RunPhase phase, string model, Action<RunProgress>? progress)
{
    private readonly Lock _gate = new();
    private RunProgress _now = new(phase, model, 0, 0, 0);

    public long Items => _now.Items;

    public void Expect(long items) => Add(0, 0, items);

    public void Add(long items, long bytes, long? expected = null)
    {
        lock (_gate)
        {
            _now = new(phase, model, _now.Items + items, expected ?? _now.ExpectedItems, _now.Bytes + bytes);
            progress?.Invoke(_now);
        }
    }
}
