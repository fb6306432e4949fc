using System.CommandLine;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Input;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Security;
using Trefoil.Wire.Rdb;

namespace Trefoil.Cli.Keys.Export;

/// <summary><c>trefoil kv export</c>: takes a snapshot of each primary, as an import does, and merges them.</summary>
internal sealed class ExportCommand(string path, ServerAccess access, ImportReport report, TimeProvider time) : IDisposable
{
    private readonly ImportPlan _plan = new() { SpoolDirectory = Path.GetDirectoryName(Path.GetFullPath(path))! };
    private readonly List<Snapshot> _snapshots = [];

    public static Command Build(TimeProvider time)
    {
        var file = new Argument<string>("file") { Description = "The RDB file to write, such as dump.rdb." };
        var force = new Option<bool>("--force") { Description = "Replace the file if it exists." };
        var command = new Command("export", "Write all keys and functions to one RDB file that Valkey loads.") { file, force };
        ConnectionOptions.Does(command, async (parsed, access, cancellation) =>
        {
            if (access.OneDatabase is { } narrowed)
            {
                return narrowed;
            }

            var path = parsed.GetRequiredValue(file);
            if (Problem(path, parsed.GetValue(force)) is { } problem)
            {
                return CliFailure.Usage(problem);
            }

            using var export = new ExportCommand(path, access, new(parsed.InvocationConfiguration.Error, time), time);
            return await export.RunAsync(parsed.InvocationConfiguration.Output, parsed.WantsJson(), cancellation);
        });
        return command;
    }

    public void Dispose()
    {
        foreach (var snapshot in _snapshots)
        {
            snapshot.Shard!.Dispose();
            snapshot.Dispose();
        }
    }

    private static string? Problem(string path, bool replaces) =>
        path is "" or "-" || Directory.Exists(path) ? $"'{path}' is not a file name. Name one, such as dump.rdb."
        : !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))) ? $"the directory of '{path}' does not exist."
        : File.Exists(path) && !replaces ? $"'{path}' exists. Pass --force to replace it."
        : null;

    private static string Readers(int version) => version switch
    {
        RdbVersion.Plain => "Valkey, and Redis from 7.0",
        RdbVersion.Streams => "Valkey, and Redis from 7.2",
        _ => "Valkey from 9.0",
    };

    private async Task<CliFailure?> RunAsync(TextWriter output, bool wantsJson, CancellationToken cancellation)
    {
        try
        {
            await ReceiveAsync(cancellation);
            _snapshots.ForEach(snapshot => snapshot.Check(_plan, report, cancellation));
            var version = _snapshots.Max(snapshot => snapshot.LeastVersion);
            var libraries = _snapshots.SelectMany(snapshot => snapshot.Libraries).Distinct().ToList();
            var keys = Write(version, OnePerName(libraries), cancellation);
            var bytes = new FileInfo(path).Length;
            await output.WriteLineAsync(wantsJson
                ? JsonText.Object(json =>
                {
                    json.WriteNumber("keys", keys);
                    json.WriteNumber("libraries", libraries.Count);
                    json.WriteNumber("bytes", bytes);
                    json.WriteNumber("rdb_version", version);
                })
                : $"wrote {keys} keys and {libraries.Count} libraries of functions to {path} ({Say.Bytes(bytes)}), "
                    + $"for {Readers(version)}");
            return null;
        }
        catch (ImportStopped stopped)
        {
            return stopped.Failure;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return CliFailure.Failed($"'{path}' was not written: {error.Message}");
        }
    }

    /// <summary>Valkey rejects a file that contains a library twice.</summary>
    private static List<string> OnePerName(List<string> libraries) =>
        libraries.CountBy(Snapshot.NameOfLibrary).FirstOrDefault(name => name.Value > 1).Key is { } twice
            ? throw new ImportStopped($"the shards have different libraries named {Screen.Safe(twice)}. "
                + "Load one of them on every primary with FUNCTION LOAD REPLACE.")
            : libraries;

    private async Task ReceiveAsync(CancellationToken cancellation)
    {
        // This connection reports a rejected login in terms of this verb's options.
        await using (var link =
            new RoamingConnection(access.Node, access.Options with { ConnectTimeout = Timeouts.Reply }, time))
        {
            if ((await link.ConnectAsync(access.Node, cancellation)
                ?? ServerAccess.Explain(access.Node, (await link.AskAsync(new("INFO", "cluster"), cancellation)).Text ?? ""))
                is { } failure)
            {
                throw new ImportStopped(failure);
            }
        }

        using var seed = new SourceCalls(access.Node, access.Options, time);
        foreach (var (primary, slots) in await seed.FindPrimariesAsync(cancellation))
        {
            _snapshots.Add(new(
                $"the snapshot of {primary}", Spool.CreateFile(_plan.SpoolDirectory),
                new(primary, slots, access.Options, _plan, time)));
        }

        await CheckSlotsAsync(cancellation);
        var receiving = Task.WhenAll(_snapshots.Select(
            snapshot => snapshot.Shard!.Link.ReceiveSnapshotAsync(snapshot.File, follows: false, cancellation)));
        while (await Task.WhenAny(receiving, Task.Delay(SourceShard.Tick, time, CancellationToken.None)) != receiving)
        {
            report.Progress($"receiving: {Say.Bytes(_snapshots.Sum(snapshot => snapshot.Shard!.Link.SnapshotBytes))}");
        }

        await receiving;
        await CheckSlotsAsync(cancellation);
    }

    /// <summary>The keys of a slot that moved during the export could be missing from every snapshot.</summary>
    private async Task CheckSlotsAsync(CancellationToken cancellation)
    {
        foreach (var shard in _snapshots.Select(snapshot => snapshot.Shard!))
        {
            if (!await shard.CheckSlotsAsync(cancellation))
            {
                throw new ImportStopped(CliFailure.Unreachable($"{shard.Link.Node} no longer answers. Export again."));
            }
        }
    }

    private long Write(int version, List<string> libraries, CancellationToken cancellation)
    {
        var keys = 0L;
        PrivateFile.Write(path, file =>
        {
            using var output = new RdbOutput(file, version, libraries);
            _snapshots.ForEach(snapshot => snapshot.Walk(output.Add, _plan, report, cancellation));
            output.End();
            keys = output.Keys;
        });
        return keys;
    }
}
