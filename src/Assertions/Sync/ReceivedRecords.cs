using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Replication.Merkle;
using Trefoil.Storage.Files;

namespace Trefoil.Assertions.Sync;

/// <summary>Records that another node sent, checked: those that are good go to the store like any others, the rest is answered with what is wrong.</summary>
/// <param name="Records">Fit to be stored.</param>
/// <param name="Errors">One for each that is not.</param>
internal sealed record ReceivedRecords(IReadOnlyList<Record> Records, IReadOnlyList<string> Errors)
{
    private const int FewestPerThread = 64;

    private static readonly int Threads = Math.Min(Environment.ProcessorCount, 4);

    /// <summary>Reads and checks canonical bytes, which must not change any more: a body must have its id, a signature must be one.</summary>
    public static ReceivedRecords Read(IReadOnlyList<ReadOnlyMemory<byte>> received) =>
        Read(received, RecordRules.Check);

    /// <summary>The same, with another check of each record.</summary>
    internal static ReceivedRecords Read(IReadOnlyList<ReadOnlyMemory<byte>> received, Func<Record, Invalid?> check)
    {
        return Read(received, Enumerable.Range(0, received.Count), check);
    }

    /// <summary>The same on several background threads, because verifying signatures is most of the work.</summary>
    internal static async Task<ReceivedRecords> ReadInParallelAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> received, Func<Record, Invalid?> check)
    {
        var perThread = Math.Max(FewestPerThread, (received.Count + Threads - 1) / Threads);
        var parts = await Task.WhenAll(Enumerable.Range(0, received.Count).Chunk(perThread).Select(
            indexes => DedicatedThreads.Background.ComputeAsync(() => Read(received, indexes, check))));
        return new([.. parts.SelectMany(part => part.Records)], [.. parts.SelectMany(part => part.Errors)]);
    }

    private static ReceivedRecords Read(
        IReadOnlyList<ReadOnlyMemory<byte>> received, IEnumerable<int> indexes, Func<Record, Invalid?> check)
    {
        var (records, errors) = (new List<Record>(), new List<string>());
        foreach (var i in indexes)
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
