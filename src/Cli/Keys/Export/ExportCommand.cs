using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Input;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Security;
using Trefoil.Wire.Rdb;

namespace Trefoil.Cli.Keys.Export;

/// <summary>An export to a file: takes a snapshot of each primary, as an import does, and merges them.</summary>
internal sealed class ExportCommand(string path, ServerAccess access, ImportReport report, TimeProvider time) : IDisposable
{
    private readonly ImportPlan _plan = new() { SpoolDirectory = Path.GetDirectoryName(Path.GetFullPath(path))! };
    private readonly List<Snapshot> _snapshots = [];

    public void Dispose()
    {
        foreach (var snapshot in _snapshots)
        {
            snapshot.Shard!.Dispose();
            snapshot.Dispose();
        }
    }

    public async Task<CliFailure?> RunAsync(TextWriter output, bool wantsJson, CancellationToken cancellation)
    {
        try
        {
            await ReceiveAsync(cancellation);
            _snapshots.ForEach(snapshot => snapshot.Check(_plan, report, cancellation));
            var version = _snapshots.Max(snapshot => snapshot.LeastVersion);
            var libraries = _snapshots.SelectMany(snapshot => snapshot.Libraries).Distinct().ToList();
            var keys = Write(version, OnePerName(libraries), cancellation);
            var bytes = new FileInfo(path).Length;
            output.WriteLine(wantsJson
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

    private static string Readers(int version) => version switch
    {
        RdbVersion.Plain => "Valkey, and Redis from 7.0",
        RdbVersion.Streams => "Valkey, and Redis from 7.2",
        _ => "Valkey from 9.0",
    };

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
