namespace Trefoil.Storage.Files;

/// <summary>The size of a write, or a limit on the total size of several.</summary>
internal readonly record struct WriteSize(long Bytes, long Records = 0)
{
    public static WriteSize operator +(WriteSize a, WriteSize b) => new(a.Bytes + b.Bytes, a.Records + b.Records);

    public static WriteSize operator -(WriteSize a, WriteSize b) => new(a.Bytes - b.Bytes, a.Records - b.Records);

    public bool FitsIn(WriteSize limit) => Bytes <= limit.Bytes && Records <= limit.Records;
}

/// <summary>A write in the queue of a <see cref="GroupCommitWriter{TWrite}"/>.</summary>
internal interface IPendingWrite
{
    WriteSize Size { get; }

    void Complete();

    void Fail(IOException failure);
}

/// <summary>A queued write and its caller's task. Continuations never run on the writer's thread.</summary>
internal abstract class PendingWrite<TResult>(WriteSize size)
    : TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously), IPendingWrite
{
    public WriteSize Size => size;

    /// <summary>Set by the commit; the caller gets it once the whole group is durable.</summary>
    public TResult Result { get; set; } = default!;

    public void Complete() => SetResult(Result);

    public void Fail(IOException failure) => TrySetException(failure);
}
