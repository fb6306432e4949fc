using Trefoil.Admin.Snapshots;
using Trefoil.Backup;
using Trefoil.Backup.Keys;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Input;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.Cli.Keys.Export;

/// <summary><c>trefoil kv export --follow</c>: loads a snapshot into a Valkey, and repeats the log there.</summary>
internal sealed class FollowRun(ValkeyTarget target, ServerAccess access, ImportReport report, TimeProvider time)
{
    private const string BeginAgain = "To follow again, run FLUSHALL and FUNCTION FLUSH on the target first.";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CallPatience = TimeSpan.FromSeconds(45);

    /// <summary>For the last writes after an interrupt. Shorter than the time that the process then has.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(20);

    private readonly ImportPlan _plan = new() { SpoolDirectory = Path.GetTempPath() };

    /// <summary>An interrupt fails the export during the copy, and stops it cleanly afterwards.</summary>
    public async Task<CliFailure?> RunAsync(CancellationToken interrupt)
    {
        var failure = await TryFollowAsync(interrupt);
        if (!target.IsImporting)
        {
            return failure;
        }

        if (!await target.TryEndImportAsync())
        {
            const string Remedy = "Run CONFIG SET import-mode no on the target, or it will remove no expired key.";
            return failure is null ? CliFailure.Unreachable($"the target {target.Node} does not answer. {Remedy}")
                : failure with { Message = $"{failure.Message} {Remedy} {BeginAgain}" };
        }

        failure ??= CheckEvictions();
        return failure is null ? null : failure with { Message = $"{failure.Message} {BeginAgain}" };
    }

    private CliFailure? CheckEvictions()
    {
        try
        {
            target.CheckEvictions();
            return null;
        }
        catch (ImportStopped stopped)
        {
            return stopped.Failure;
        }
    }

    private async Task<CliFailure?> TryFollowAsync(CancellationToken interrupt)
    {
        try
        {
            using var link = await LinkAsync(interrupt);
            var tail = new KeyTail(link, time);
            var before = await tail.EndAsync(interrupt);
            target.Check();
            var mark = await CopyAsync(interrupt);

            // The node gives what follows only if the snapshot's last record is of the epoch from before the snapshot.
            return mark.Lsn < before.Lsn ? CliFailure.Failed("the cluster has lost writes during the copy.")
                : await FollowAsync(tail, new(target, mark.Layout), before with { Lsn = mark.Lsn }, interrupt);
        }
        catch (ImportStopped stopped)
        {
            return stopped.Failure;
        }
        catch (BackupFailure failure)
        {
            return failure.IsTransient ? CliFailure.Unreachable(failure.Message) : CliFailure.Failed(failure.Message);
        }
        catch (OperationCanceledException) when (interrupt.IsCancellationRequested)
        {
            return CliFailure.Failed("interrupted before the target had all writes.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return CliFailure.Failed($"the snapshot cannot be kept in {_plan.SpoolDirectory}: {error.Message}. "
                + "Set TMPDIR to another directory.");
        }
    }

    private async Task<ClusterLink> LinkAsync(CancellationToken cancellation)
    {
        var (url, failure) = await HttpPort.Api.FindAsync(access, time, cancellation, "Name a node of the cluster.");
        return failure is not null ? throw new ImportStopped(failure)
            : new(new(url!.IdnHost, url.Port), member => access.Http(member, CallPatience), time);
    }

    private async Task<SnapshotMark> CopyAsync(CancellationToken cancellation)
    {
        using var snapshot = new Snapshot($"the snapshot of {access.Node}", Spool.CreateFile(_plan.SpoolDirectory));
        using (var link = new ReplicaLink(access.Node, access.Options, time))
        {
            await link.ReceiveSnapshotAsync(snapshot.File, follows: false, cancellation);
        }

        snapshot.Check(_plan, report, cancellation);
        target.BeginImport();
        snapshot.Libraries.ForEach(code => target.Add("FUNCTION", "LOAD", code));
        snapshot.Walk(Load, _plan, report, cancellation);
        target.Flush();
        return snapshot.Mark;
    }

    private void Load(int database, byte[] key, StoredValue value, long? expireAtMs)
    {
        target.Select(database);
        if (value.Length > ValuePieces.PieceBytes)
        {
            new ValuePieces(key, SendPiece).Send(value, nowMs: long.MinValue);
            target.Add(ValueCommands.Expire(key, expireAtMs ?? Entry.NoExpiry));
        }
        else
        {
            var typeAndBody = new byte[1 + value.Length];
            typeAndBody[0] = value.Type;
            value.Read(value.Offset, typeAndBody.AsSpan(1));
            target.Add(ValueCommands.Restore(key, expireAtMs ?? Entry.NoExpiry, typeAndBody));
        }

        target.FlushIfFull();
        report.Add(Tally.Stored);
        report.Progress($"copying: {Say.Number(report[Tally.Stored])} keys");
    }

    private bool SendPiece(List<RespCommand> commands)
    {
        commands.ForEach(target.Add);
        target.FlushIfFull();
        return true;
    }

    private async Task<CliFailure?> FollowAsync(
        KeyTail tail, RecordCommands commands, LogPlace place, CancellationToken interrupt)
    {
        using var overdue = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        await using var deadline = interrupt.Register(() => overdue.CancelAfter(StopPatience));
        await CatchUpAsync();
        report.Tell($"caught up: {target.Node} follows the cluster. Press Ctrl-C to stop.");
        while (!interrupt.IsCancellationRequested)
        {
            await StepAsync();
        }

        await CatchUpAsync();
        return null;

        async Task CatchUpAsync()
        {
            var end = await tail.EndAsync(overdue.Token);
            do
            {
                await StepAsync();
            }
            while (place.Lsn < end.Lsn);
        }

        async Task StepAsync()
        {
            (var records, place) = await tail.ReadAsync(place, overdue.Token);
            commands.Run(records);
            report.Add(Tally.Commands, records.Count);
            if (records.Count == 0)
            {
                await Task.Delay(Pause, time, overdue.Token);
            }
        }
    }
}
