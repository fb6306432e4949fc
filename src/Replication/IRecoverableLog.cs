namespace Trefoil.Replication;

/// <summary>What a log offers to bring a member up to date cheaply. No call waits for the disk.</summary>
/// <remarks>Work in the background ends with <see cref="ReplicaInput.Appended"/>, unless a member says otherwise.</remarks>
internal interface IRecoverableLog
{
    /// <summary>The oldest record that <see cref="Prepare"/> can fetch from the disk.</summary>
    ulong FirstStoredLsn { get; }

    /// <summary>Why the last installation or rewind failed, for the operator.</summary>
    string? Problem { get; }

    /// <summary>The last <see cref="LogNeeds.Commit"/>, also of an earlier process.</summary>
    CommitMark CommitMark { get; }

    /// <summary>What the next rewind or installation sets aside first; null for nothing.</summary>
    DivergedTail? Tail { get; set; }

    /// <summary>Why the rest of a snapshot cannot be stored; null if it can.</summary>
    string? RefusalOf(long length, long received);

    /// <summary>True if <see cref="IReplicatedLog.Read"/> gives this record now. Otherwise it is being fetched.</summary>
    bool Prepare(ulong lsn);

    /// <summary>Says which records the shard still needs. Called at each housekeeping.</summary>
    void Keep(LogNeeds needs);

    /// <summary>Begins a snapshot that is made while it is read. It is read and dropped like any other.</summary>
    /// <returns>The LSN up to which it has every record.</returns>
    ulong BeginStream(ulong transfer);

    /// <summary>Frees a stream's bytes before <paramref name="acknowledged"/>, and makes more. Null if it failed.</summary>
    StreamExtent? Advance(ulong transfer, long acknowledged);

    /// <summary>Removes the records after <paramref name="lsn"/> and undoes their changes, from local files alone.</summary>
    /// <remarks>It is answered by <see cref="ReplicaInput.Installed"/> with <paramref name="number"/>, and nothing is
    /// appended in between. A crash leaves a prefix of the log that reaches at least to that LSN.</remarks>
    void Rewind(ulong number, ulong lsn);
}

/// <summary>What a shard needs of a member's log. <see cref="ulong.MaxValue"/> means no record, or no limit.</summary>
/// <param name="Absent">The oldest record that a member may need when it returns.</param>
/// <param name="Connected">The oldest record that a member needs which is catching up or taking a snapshot.</param>
/// <param name="Acknowledged">Later records may yet be rewound, which a snapshot that contains them prevents.</param>
internal readonly record struct LogNeeds(ulong Absent, ulong Connected, ulong Acknowledged)
{
    public static LogNeeds None => new(ulong.MaxValue, ulong.MaxValue, ulong.MaxValue);

    /// <summary>To be stored with the log. The default keeps the previous one.</summary>
    public CommitMark Commit { get; init; }

    /// <summary>The mark does not wait for further records to carry it.</summary>
    public bool IsCommitUrgent { get; init; }
}

/// <summary>The records of a replica's log that its primary lacks.</summary>
/// <param name="AfterLsn">The last record that both have.</param>
/// <param name="Epoch">The primary's epoch.</param>
/// <param name="WasAcknowledged">Some are known to have been acknowledged, so the primary's files were damaged.</param>
internal sealed record DivergedTail(ulong AfterLsn, ulong Epoch, bool WasAcknowledged);

/// <summary>How much of a streamed snapshot exists.</summary>
/// <param name="Available">Bytes that have been made.</param>
/// <param name="Length">Bytes in all. Until the last one is made, this is an estimate above the available ones.</param>
internal readonly record struct StreamExtent(long Available, long Length);
