using System.CommandLine;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Standby;
using Trefoil.Backup.Stores;
using Trefoil.Cli.Backup;
using Trefoil.Cli.Cluster;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Cli.Processes;
using Trefoil.Cli.Serve;
using Trefoil.Primitives;

namespace Trefoil.Cli.Standby;

/// <summary><c>trefoil standby</c>: its verbs, and which run each one starts.</summary>
internal sealed class StandbyCommand(TimeProvider time, Terminal terminal)
{
    private const string From = "--from";

    public static Command Build(TimeProvider time, Terminal terminal)
    {
        var verbs = new StandbyCommand(time, terminal);
        return new("standby", "Keep a cluster at another site up to date, and let it take over.")
        {
            verbs.Follow(), verbs.Promote(), verbs.Switchover(),
        };
    }

    private Command Follow()
    {
        var id = BackupOptions.Id("The backup that an empty cluster begins with. Default: the source's newest.");
        var source = BackupOptions.Cluster("The source of an empty cluster");
        var command = new Command(
            "follow", "Make an empty cluster a standby, and apply the source's archive until stopped.")
        {
            id, source,
        };
        var repository = new RepositoryOptions(command, From);
        HttpPort.Api.Does(command, time, (parsed, access, url, stop) => repository.RunAsync(
            parsed, terminal, time,
            session => ClusterConnection.UseAsync(url, access, time, cluster => FollowAsync(session, cluster, stop), stop),
            stop));
        return command;

        async Task<BackupOutcome> FollowAsync(BackupSession session, BackupCluster cluster, CancellationToken stop)
        {
            using var hangUp = Signals.IgnoreHangUpOfService();
            using var trimmer = HeapTrimmer.ForTool(time);
            var options = new RestoreOptions
            {
                BackupId = session.Parsed.GetValue(id),
                Cluster = session.Parsed.GetValue(source),
                Progress = session.Progress.Show,
            };
            return StandbyOutcomes.OfStop(await new FollowRun(session.Repository, cluster, options).RunAsync(stop));
        }
    }

    private Command Promote()
    {
        var yes = ClusterOptions.Yes();
        var loss = new Option<bool>("--accept-loss")
        {
            Description = "Promote also if the rest of the archive cannot be read or applied.",
        };
        var command = new Command(
            "promote", "Make a standby active when its source is lost. The last writes may be lost.")
        {
            yes, loss,
        };
        var repository = new RepositoryOptions(command, From);
        repository.Location.Required = false;
        repository.Location.Description += " Leave it out only if it is lost too.";
        HttpPort.Api.Does(command, time, async (parsed, access, url, cancellation) =>
        {
            var verb = new PromoteVerb(parsed, parsed.GetValue(yes), parsed.GetValue(loss), terminal);
            var hasCluster = false;
            if (parsed.GetValue(repository.Location) is null)
            {
                return repository.AccessOf(parsed) == default
                    ? await BackupSession.RunAsync(parsed, () => RunAsync(null))
                    : CliFailure.Usage("--key-file and --aws-credential-chain need --from.");
            }

            var failure = await repository.RunAsync(
                parsed, terminal, time, session => RunAsync(session.Repository), cancellation);
            return failure is null || hasCluster
                ? failure
                : failure with { Message = $"{failure.Message} {PromoteVerb.WithoutRepository}" };

            Task<BackupOutcome> RunAsync(BackupRepository? archive)
            {
                hasCluster = true;
                return ClusterConnection.UseAsync(
                    url, access, time, cluster => verb.RunAsync(archive, cluster, cancellation), cancellation);
            }
        });
        return command;
    }

    private Command Switchover()
    {
        var active = new Option<HostPort>("--active")
        {
            Description = "A node of the active cluster, which becomes the standby. It is reached with the same login.",
            HelpName = "HOST:PORT",
            Required = true,
            CustomParser = result => ConnectionOptions.ParseAddress(result, result.Tokens[0].Value),
        };
        var to = BackupOptions.Location("--to");
        (to.Required, to.Description) =
            (false, "The repository of the standby's own archive, with the same key. Default: --from.");
        var command = new Command(
            "switchover", "Make the standby of --node active, and its source a standby. Nothing is lost.")
        {
            active, to,
        };
        var repository = new RepositoryOptions(command, From);
        HttpPort.Api.Does(command, time, async (parsed, access, url, cancellation) =>
        {
            var source = access with { NamedNode = parsed.GetValue(active) };
            var (sourceUrl, failure) = await HttpPort.Api.FindAsync(source, time, cancellation, "Name a node.");
            return failure ?? await repository.RunAsync(parsed, terminal, time, RunAsync, cancellation);

            async Task<BackupOutcome> RunAsync(BackupSession session)
            {
                var (keyFile, usesAwsChain) = repository.AccessOf(parsed);
                using var store = parsed.GetValue(to) is { } location ? ObjectStores.Open(location, usesAwsChain) : null;
                var own = store is null ? session.Repository
                    : new(store, time, session.Display.Say, keyFile is null ? null : RepositoryKey.Read(keyFile));
                await own.OpenAsync(cancellation);
                return await ClusterConnection.UseAsync(url, access, time, standby => ClusterConnection.UseAsync(
                    sourceUrl!, source, time,
                    async cluster => StandbyOutcomes.Of(
                        await new SwitchoverRun(new(cluster, session.Repository), new(standby, own)).RunAsync(cancellation),
                        own.Location),
                    cancellation), cancellation);
            }
        });
        return command;
    }
}
