using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Persistence;

namespace Trefoil.Backup.Keys;

/// <summary>How many keys of a merge had each outcome, and the names of the first. Any thread may add.</summary>
internal sealed class KeyMergeReport
{
    public const int MaxNames = 10_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<KeyOutcome, (long Count, List<string> Names)> _outcomes =
        Enum.GetValues<KeyOutcome>().ToDictionary(outcome => outcome, _ => (0L, new List<string>()));

    public long Selected => _outcomes.Values.Sum(outcome => outcome.Count);

    public long CountOf(KeyOutcome outcome) => _outcomes[outcome].Count;

    /// <summary>Quoted as <c>redis-cli</c> does.</summary>
    public IEnumerable<string> NamesOf(KeyOutcome outcome) => _outcomes[outcome].Names.Order(StringComparer.Ordinal);

    public void Add(KeyOutcome outcome, ReadOnlySpan<byte> key)
    {
        lock (_gate)
        {
            var (count, names) = _outcomes[outcome];
            _outcomes[outcome] = (count + 1, names);
            if (count < MaxNames)
            {
                names.Add(RefusedKeys.Quote(key));
            }
        }
    }
}
