using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Backup.Models;

namespace Trefoil.Backup.Claims;

/// <summary>Finds the erasures in the archived records of claims. A redaction does not name its subject.</summary>
internal sealed class ClaimActs : IActReader
{
    /// <summary>Redactions with shorter pauses between them count as one erasure.</summary>
    private const long PauseMs = 1000;

    private readonly Dictionary<AssertionId, long> _redactedMs = [];

    public string Model => "assertions";

    public IEnumerable<DestructiveAct> Acts
    {
        get
        {
            var times = _redactedMs.Values.Order().ToList();
            for (var (first, next) = (0, 1); first < times.Count; next++)
            {
                if (next == times.Count || times[next] - times[next - 1] >= PauseMs)
                {
                    var count = next - first;
                    yield return new(times[first], $"erasure of {count} claim{(count > 1 ? "s" : "")}", []);
                    first = next;
                }
            }
        }
    }

    public Task BeginAsync(IRestoreSource backup, CancellationToken cancellation) => Task.CompletedTask;

    public void Read(ReadOnlyMemory<byte> change)
    {
        if (ClaimBackup.Decode(change) is { Record: Record.Redaction { Id: var id }, AcceptedMs: var atMs })
        {
            _redactedMs[id] = Math.Min(atMs, _redactedMs.GetValueOrDefault(id, atMs));
        }
    }
}
