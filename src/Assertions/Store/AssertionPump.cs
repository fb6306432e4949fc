using Trefoil.Assertions.Records;
using Trefoil.Storage.Files;

namespace Trefoil.Assertions.Store;

/// <summary>What became of a post.</summary>
internal abstract record PostResult
{
    private PostResult()
    {
    }

    /// <summary>Every record of it is durable and visible.</summary>
    /// <param name="Outcomes">One per record, in order.</param>
    /// <param name="LastArrival">The newest arrival of the commit it was part of: a reader that sees it sees the post.</param>
    public sealed record Stored(IReadOnlyList<RecordOutcome> Outcomes, ulong LastArrival) : PostResult;

    /// <summary>Too much is waiting for the disk; nothing of it was taken. It may be sent again.</summary>
    public sealed record Full : PostResult;

    /// <summary>The store is shutting down; nothing of it was taken.</summary>
    public sealed record Closed : PostResult;
}

/// <summary>Limits of an <see cref="AssertionPump"/>.</summary>
internal sealed record AssertionPumpOptions
{
    /// <summary>Records that wait at most; a post that would exceed it is <see cref="PostResult.Full"/>. Three batches of the largest size per core.</summary>
    public int MaxWaitingRecords { get; init; } = 64 << 10;

    /// <summary>Bytes that wait at most, about; the same.</summary>
    public long MaxWaitingBytes { get; init; } = 64 << 20;

    /// <summary>A commit takes posts until it has so many records: later ones wait for the next, earlier ones do not wait for all.</summary>
    public int CommitRecords { get; init; } = 4096;
}

/// <summary>The thread that owns an <see cref="AssertionStore"/>: what is posted while it waits for the disk shares the next commit.</summary>
/// <remarks>Group commit without a timer: an idle store commits a post at once, a busy one as many as came during the last sync. Any thread posts.</remarks>
internal sealed class AssertionPump : IDisposable
{
    private static readonly PostResult Full = new PostResult.Full(), Closed = new PostResult.Closed();
    private readonly AssertionStore _store;
    private readonly GroupCommitWriter<Post> _writer;
    private volatile bool _isCommitting;
    private ulong _arrivalBefore; // the newest before the current commit

    /// <summary>Starts it. Nobody else may stage or commit.</summary>
    /// <param name="store">Read by others, written by this only. It is not closed by this.</param>
    /// <param name="options">Limits.</param>
    /// <param name="fatal">Told of a failing disk; it must end the process.</param>
    public AssertionPump(AssertionStore store, AssertionPumpOptions options, Action<IOException> fatal)
    {
        _store = store;
        var maxQueued = new WriteSize(options.MaxWaitingBytes, options.MaxWaitingRecords);
        _writer = new(maxQueued, new WriteSize(long.MaxValue, options.CommitRecords), Commit, fatal) { Committed = Notify };
        _writer.Start("assertions");
    }

    /// <summary>Told, on the pump's thread, after each commit that changed something: the newest arrival. Set it before the first post.</summary>
    public Action<ulong>? Committed { get; set; }

    /// <summary>Refuses all but retractions and redactions while the disk is full. Set it before the first post.</summary>
    internal CopyGate Room { get; set; } = new(new DiskRoom());

    /// <summary>Told, on the pump's thread, after each commit that redacted something.</summary>
    internal Action? Redacted { get; set; }

    /// <summary>Records that wait now.</summary>
    public int WaitingRecords => (int)_writer.Queued.Records;

    /// <summary>Posts that found the queue full.</summary>
    public long Refused => _writer.Refused;

    /// <summary>Commits so far, each one sync.</summary>
    public long Commits => _writer.Commits;

    public bool IsCommitting => _isCommitting;

    /// <summary>Hands records over, checked and not to be changed any more; completes when all of them are durable and visible.</summary>
    /// <exception cref="IOException">The disk failed: whether they are stored is unknown.</exception>
    public Task<PostResult> PostAsync(IReadOnlyList<Record> records)
    {
        var fits = !Room.IsShut || records.All(IsRemoval) || RetractsStoredClaims(records) || Room.TryCopy();
        return fits ? _writer.PostAsync(new Post(records, ClaimCost.Of(records)), Full, Closed) : Task.FromResult(Full);
    }

    /// <inheritdoc cref="AssertionStore.EmptyLog"/>
    internal Task<PostResult> EmptyLogAsync() =>
        _writer.PostAsync(new Post([], 0) { Chore = _store.EmptyLog }, Full, Closed);

    /// <inheritdoc cref="AssertionStore.Drop"/>
    internal Task<PostResult> DropAsync(StrayDrop drop) =>
        _writer.PostAsync(new Post([], 0) { Chore = () => _store.Drop(drop) }, Full, Closed);

    /// <inheritdoc cref="AssertionStore.Migrate"/>
    internal Task<PostResult> MigrateAsync() =>
        _writer.PostAsync(new Post([], 0) { Chore = _store.Migrate }, Full, Closed);

    /// <summary>Takes no more posts, commits those that wait, ends the thread.</summary>
    public void Dispose() => _writer.Dispose();

    private static bool IsRemoval(Record record) => record is Record.Retraction or Record.Redaction;

    /// <summary>A retraction comes with its claim, which needs no room if it is here already.</summary>
    private bool RetractsStoredClaims(IReadOnlyList<Record> records)
    {
        if (!IsRemoval(records[0]))
        {
            return false;
        }

        using var reader = _store.Read();
        return records.All(record => IsRemoval(record) || IsStoredBasis(record));

        bool IsStoredBasis(Record record) => record is Record.Claim or Record.Signature && reader.Contains(record.Id);
    }

    private void Commit(List<Post> group)
    {
        _isCommitting = true;
        _arrivalBefore = _store.LastArrival;
        var hasRedacted = false;
        foreach (var post in group)
        {
            for (var i = 0; i < post.Records.Count; i++)
            {
                post.Outcomes[i] = _store.Stage(post.Records[i]);
                hasRedacted |= post.Records[i] is Record.Redaction && post.Outcomes[i] != RecordOutcome.Unchanged;
            }
        }

        _store.Commit();
        group.ForEach(post => post.Chore?.Invoke());
        if (hasRedacted)
        {
            Redacted?.Invoke();
        }

        var last = _store.LastArrival;
        foreach (var post in group)
        {
            post.Result = new PostResult.Stored(post.Outcomes, last);
        }
    }

    private void Notify(bool isIdle)
    {
        _isCommitting = false;
        if (_store.LastArrival is var last && last != _arrivalBefore)
        {
            Committed?.Invoke(last);
        }
    }

    private sealed class Post(IReadOnlyList<Record> records, long bytes)
        : PendingWrite<PostResult>(new WriteSize(bytes, records.Count))
    {
        public IReadOnlyList<Record> Records { get; } = records;

        /// <summary>Runs after the commit.</summary>
        public Action? Chore { get; init; }

        public RecordOutcome[] Outcomes { get; } = new RecordOutcome[records.Count];
    }
}
