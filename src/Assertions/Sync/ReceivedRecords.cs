using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Replication.Merkle;

namespace Trefoil.Assertions.Sync;

/// <summary>Records that another node sent, checked: those that are good go to the store like any others, the rest is answered with what is wrong.</summary>
/// <param name="Records">Fit to be stored.</param>
/// <param name="Errors">One for each that is not.</param>
public sealed record ReceivedRecords(IReadOnlyList<Record> Records, IReadOnlyList<string> Errors)
{
    /// <summary>Reads and checks canonical bytes, which must not change any more: a body must have its id, a signature must be one.</summary>
    public static ReceivedRecords Read(IReadOnlyList<ReadOnlyMemory<byte>> received) =>
        Read(received, RecordRules.Check);

    /// <summary>The same, with another check of each record.</summary>
    internal static ReceivedRecords Read(IReadOnlyList<ReadOnlyMemory<byte>> received, Func<Record, Invalid?> check)
    {
        ArgumentNullException.ThrowIfNull(received);
        var (records, errors) = (new List<Record>(received.Count), new List<string>());
        for (var i = 0; i < received.Count; i++)
        {
            if (RecordCodec.TryRead(received[i]) is not { } record)
            {
                errors.Add($"Record {i} has an unknown format.");
            }
            else if (check(record) is { } invalid)
            {
                errors.Add($"Record {i}, {record.Key.Kind} of {record.Id}: {invalid.Reason}.");
            }
            else
            {
                records.Add(record);
            }
        }

        return new ReceivedRecords(records, errors);
    }

    /// <summary>The answer, once they are durable.</summary>
    public SyncAnswer.Stored Answer(IEnumerable<RecordOutcome> outcomes) => new(outcomes.Count(outcome => outcome != RecordOutcome.Unchanged), Errors);
}
