using System.CommandLine;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Local;
using Trefoil.Cli.Output;
using Trefoil.Cli.Processes;
using Trefoil.Cli.Serve;

namespace Trefoil.Cli.Backup;

/// <summary><c>trefoil backup</c>: its verbs, and which run each one starts.</summary>
internal sealed class BackupCommand(TimeProvider time, Terminal terminal)
{
    private const string From = "--from", To = "--to";
    private const string WhichBackup = "The backup to start from. Default: the newest that fits --until.";
    private const string WhichCluster = "The cluster to restore";

    private delegate Task<BackupOutcome> Work(BackupSession session, CancellationToken cancellation);

    private delegate Task<BackupOutcome> ClusterWork(
        BackupSession session, BackupCluster cluster, CancellationToken cancellation);

    public static Command Build(TimeProvider time, Terminal terminal)
    {
        var verbs = new BackupCommand(time, terminal);
        return new("backup", "Back up a cluster, archive its changes, and restore it to a point in time.")
        {
            verbs.Create(), verbs.Archive(), verbs.List(), verbs.Verify(), verbs.Check(), verbs.Prune(), verbs.Log(),
            verbs.Restore(), verbs.Drill(), verbs.Rekey(),
        };
    }

    private static RestoreOptions RestoreOf(
        BackupSession session, Option<string> id, Option<string> source, Option<long?> until) => new()
        {
            BackupId = session.Parsed.GetValue(id),
            Cluster = session.Parsed.GetValue(source),
            UntilMs = session.Parsed.GetValue(until) ?? (session.Parsed.GetValue(id) is null ? RestoreOptions.Latest : null),
            Progress = session.Progress.Show,
        };

    private Command Create()
    {
        var rate = BackupOptions.Rate();
        return WithCluster(
            new("create", "Back up all models, users and settings, online. Unchanged data is not uploaded again.") { rate },
            To, async (session, cluster, cancellation) => RunOutcomes.Of(await CreateRun.RunAsync(
                session.Repository, cluster,
                new() { BytesPerSecond = session.Parsed.GetValue(rate) ?? 0, Progress = session.Progress.Show },
                cancellation)));
    }

    private Command Archive() => WithCluster(
        new("archive", "Copy every change to the repository until stopped. Takes a backup first if it needs one."),
        To, async (session, cluster, stop) =>
        {
            using var hangUp = Signals.IgnoreHangUpOfService();
            using var trimmer = HeapTrimmer.ForTool(time);
            return RunOutcomes.Of(await ArchiveRun.RunAsync(session.Repository, cluster, new(), stop));
        });

    private Command List() => WithRepository(
        new("list", "List the backups, the times that can be restored, and gaps in the archive."),
        async (session, cancellation) =>
        {
            await session.Repository.RequireBackupsAsync(null, cancellation);
            return RepositoryOutcomes.Of(await Catalog.ListAsync(session.Repository, cancellation));
        });

    private Command Verify()
    {
        var id = BackupOptions.Id("Verify only this backup. Default: all, and the archive.");
        return WithRepository(
            new("verify", "Read every object and compare its checksum. Exits 1 if one is damaged or missing.") { id },
            async (session, cancellation) => RepositoryOutcomes.Of(
                await Verifier.VerifyAsync(
                    session.Repository, session.Parsed.GetValue(id), session.Progress.Show, cancellation)));
    }

    private Command Check()
    {
        var lag = BackupOptions.Duration("--max-lag", "How far the archive may be behind. Default: 5m.");
        var source = BackupOptions.Cluster("The cluster to check");
        var command = new Command(
            "check", "Exit 1 unless the newest data is recent and can be restored. With --node, also ask the cluster.")
        {
            lag, source,
        };
        var repository = new RepositoryOptions(command, From);
        HttpPort.Api.MayDo(command, time, (parsed, access, url, cancellation) => repository.RunAsync(
            parsed, terminal, time,
            session => url is null ? CheckAsync(session, null, cancellation) : ClusterConnection.UseAsync(
                url, access, time, cluster => CheckAsync(session, cluster, cancellation), cancellation),
            cancellation));
        return command;

        async Task<BackupOutcome> CheckAsync(BackupSession session, BackupCluster? cluster, CancellationToken cancellation)
        {
            var witness = cluster is null ? null : await cluster.WitnessAsync(session.Repository, cancellation);
            var maxLag = session.Parsed.GetValue(lag) ?? TimeSpan.FromMinutes(5);
            return RepositoryOutcomes.Of(await RepositoryCheck.RunAsync(
                session.Repository, session.Parsed.GetValue(source), maxLag, witness, cancellation));
        }
    }

    private Command Prune()
    {
        var keep = BackupOptions.Count("--keep", 1_000_000, "Keep the newest N backups of each line of clusters.");
        var active = new Option<string>("--cluster")
        {
            Description = "Count all other clusters, except its standbys, as replaced by this one.",
            HelpName = "ID",
        };
        var within = BackupOptions.Duration("--keep-within", "Keep what restores any time in this period, such as 7d.");
        var dryRun = new Option<bool>("--dry-run") { Description = "Print the plan without changing anything." };
        var command = new Command("prune", "Remove the backups that neither rule keeps, and what only they need.")
        {
            keep, within, active, dryRun,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(keep) is null && result.GetResult(within) is null)
            {
                result.AddError("backup prune: pass --keep, --keep-within or both.");
            }
        });
        return WithRepository(command, async (session, cancellation) =>
        {
            var parsed = session.Parsed;
            var options = new PruneOptions
            {
                Keep = parsed.GetValue(keep),
                KeepWithin = parsed.GetValue(within),
                Cluster = parsed.GetValue(active),
                IsDryRun = parsed.GetValue(dryRun),
            };
            return RepositoryOutcomes.Of(await Pruner.PruneAsync(session.Repository, options, cancellation), options.IsDryRun);
        });
    }

    private Command Log()
    {
        var (since, source) = (BackupOptions.Since(), BackupOptions.Cluster("The cluster whose archive is read"));
        var command = new Command(
            "log", "List the drops, deletions, flushes and erasures, with the commands that undo them.")
        {
            since, source, OutputOption.Create(),
        };
        var repository = new RepositoryOptions(command, From);
        command.Does((parsed, cancellation) => repository.RunAsync(
            parsed, terminal, time,
            async session =>
            {
                var (cluster, sinceMs) = (parsed.GetValue(source), parsed.GetValue(since) ?? 0);
                var run = new LogRun(session.Repository, cluster, sinceMs, session.Progress.ShowReading);
                string[] choice = cluster is null ? [] : [source.Name, cluster];
                return new LogOutcome([.. repository.WordsOf(parsed), .. choice]).Of(await run.RunAsync(cancellation));
            },
            cancellation));
        return command;
    }

    private Command Restore()
    {
        var (id, until) = (BackupOptions.Id(WhichBackup), BackupOptions.Until());
        var source = BackupOptions.Cluster(WhichCluster);
        var model = new Option<string>("--model") { Description = "Restore only this model, without users and settings." };
        model.AcceptOnlyFromAmong("keys", "assertions", "timeseries");
        var abandon = new Option<bool>("--abandon")
        {
            Description = "Give up an unfinished restore instead. The cluster then serves the part that was written.",
        };
        var command = new Command(
            "restore",
            "Restore into an empty cluster, or merge a selection into one that serves. Run it again to resume.")
        {
            id, source, until, model, abandon,
        };
        var merge = new MergeOptions(command, times: [until, id], excluded: [model, abandon]);
        var repository = new RepositoryOptions(command, From);
        repository.Location.Required = false;
        command.Validators.Add(result =>
        {
            if (result.GetResult(repository.Location) is null && !result.GetValue(abandon))
            {
                result.AddError($"Option '{From}' is required.");
            }
        });
        HttpPort.Api.Does(command, time, (parsed, access, url, cancellation) =>
        {
            return parsed.GetValue(abandon)
                ? BackupSession.RunAsync(parsed, () => UseAsync(AbandonAsync))
                : repository.RunAsync(
                    parsed, terminal, time, session => UseAsync(cluster => RestoreAsync(session, cluster)), cancellation);

            Task<BackupOutcome> UseAsync(Func<BackupCluster, Task<BackupOutcome>> work) =>
                ClusterConnection.UseAsync(url, access, time, work, cancellation);

            async Task<BackupOutcome> AbandonAsync(BackupCluster cluster) =>
                RunOutcomes.OfAbandoning(await RestoreRun.AbandonAsync(cluster, cancellation));

            async Task<BackupOutcome> RestoreAsync(BackupSession session, BackupCluster cluster)
            {
                var options = RestoreOf(session, id, source, until) with { Model = parsed.GetValue(model) };
                if (merge.SelectionOf(parsed) is not { } selection)
                {
                    return RunOutcomes.Of(
                        await RestoreRun.RunAsync(session.Repository, cluster, options, cancellation));
                }

                var run = new MergeRun(session.Repository, cluster, options, selection, merge.IsDryRun(parsed));
                return MergeOutcomes.Of(await run.RunAsync(cancellation), merge.IsDryRun(parsed));
            }
        });
        return command;
    }

    private Command Drill()
    {
        var (id, until) = (BackupOptions.Id(WhichBackup), BackupOptions.Until());
        var source = BackupOptions.Cluster(WhichCluster);
        var nodes = BackupOptions.Count("--nodes", NodePorts.MostNodes, "Number of nodes. Default: 1.");
        var directory = new Option<string>("--dir")
        {
            Description = "Where the nodes' temporary directory is made. Default: the system's.",
            HelpName = "DIR",
        };
        return WithRepository(
            new("drill", "Restore into a temporary local cluster, compare digests, and print the RTO and RPO.")
            {
                id, source, until, nodes, directory,
            },
            (session, cancellation) => new DrillRun(session, session.Parsed.GetValue(nodes) ?? 1, time)
                .RunAsync(session.Parsed.GetValue(directory), RestoreOf(session, id, source, until), cancellation));
    }

    private Command Rekey()
    {
        var next = new Option<string>("--new-key-file")
        {
            Description = "A file with the new key, 64 hexadecimal digits.",
            HelpName = "FILE",
            Required = true,
        };
        var command = new Command(
            "rekey", "Change the key of an encrypted repository. Run it again if it is interrupted.")
        {
            next,
        };
        var repository = new RepositoryOptions(command, From, needsKey: true);
        command.Options.Add(OutputOption.Create());
        command.Does((parsed, cancellation) => repository.RunUncheckedAsync(parsed, terminal, time, async session =>
            RepositoryOutcomes.OfKeyChange(await session.Repository.ChangeKeyAsync(
                RepositoryKey.Read(parsed.GetRequiredValue(next)), cancellation))));
        return command;
    }

    private Command WithRepository(Command command, Work work)
    {
        var repository = new RepositoryOptions(command, From);
        command.Options.Add(OutputOption.Create());
        command.Does((parsed, cancellation) => repository.RunAsync(
            parsed, terminal, time, session => work(session, cancellation), cancellation));
        return command;
    }

    private Command WithCluster(Command command, string direction, ClusterWork work)
    {
        var repository = new RepositoryOptions(command, direction);
        HttpPort.Api.Does(command, time, (parsed, access, url, cancellation) => repository.RunAsync(
            parsed, terminal, time,
            session => ClusterConnection.UseAsync(
                url, access, time, cluster => work(session, cluster, cancellation), cancellation),
            cancellation));
        return command;
    }
}
