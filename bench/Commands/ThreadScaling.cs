using System.Diagnostics;
using System.Globalization;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Commands;

/// <summary>Commands per second of two threads against one, on one server, without sockets.</summary>
/// <remarks>
/// A thread does what an event loop does in a round: it runs the pipelines of several clients under the loops' lock and
/// commits the log. The WAL is a real file in the temporary directory, synced every second.
/// </remarks>
internal static class ThreadScaling
{
    private const int Keys = 200_000;
    private const int Pipeline = 16;
    private const int PipelinesPerRound = 16;
    private const int Turns = 5;

    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(400);

    public static void Print()
    {
        Console.WriteLine("| command | WAL | 1 thread, k/s | 2 threads, k/s | ratio |\n|---|---|---|---|---|");
        var value = new string('v', 64);
        var (sets, gets) = (Pipelines(key => $"SET {key} {value}"), Pipelines(key => $"GET {key}"));
        foreach (var appendOnly in new[] { false, true })
        {
            var directory = Directory.CreateTempSubdirectory("trefoil-bench-");
            try
            {
                var keys = new Keyspace();
                using var storage = Open(directory.FullName, keys, appendOnly);
                using var server = HotCommands.Whole(keys);
                Compare(server, "SET", appendOnly, sets);
                Compare(server, "GET", appendOnly, gets);
            }
            finally
            {
                directory.Delete(recursive: true);
            }
        }
    }

    private static KeyStorage Open(string directory, Keyspace keys, bool appendOnly)
    {
        var options = new KeyStorageOptions { AppendOnly = appendOnly };
        var opened = KeyStorage.Open(new FileDisk(directory), options, keys, new Prng(1), TimeProvider.System);
        var storage = ((KeyStorageResult.Opened)opened).Storage;
        storage.Start(failure => Environment.FailFast(failure.Message));
        return storage;
    }

    /// <summary>Each key once, in pipelines.</summary>
    private static byte[][] Pipelines(Func<string, string> command) =>
    [
        .. Enumerable.Range(0, Keys).Select(i => HotCommands.Encode(command($"key:{i:d12}")))
            .Chunk(Pipeline).Select(commands => commands.SelectMany(bytes => bytes).ToArray()),
    ];

    /// <summary>Prints medians of interleaved turns, after two that warm up.</summary>
    private static void Compare(KeyValueServer server, string name, bool appendOnly, byte[][] pipelines)
    {
        var turns = Enumerable.Range(0, 2 + Turns)
            .Select(_ => (One: Rate(server, 1, pipelines), Two: Rate(server, 2, pipelines))).ToList()[2..];
        var one = turns.Select(turn => turn.One).Order().ElementAt(Turns / 2);
        var two = turns.Select(turn => turn.Two).Order().ElementAt(Turns / 2);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {name} | {(appendOnly ? "on" : "off")} | {one / 1000:f0} | {two / 1000:f0} | {two / one:f2} |"));
    }

    private static double Rate(KeyValueServer server, int threads, byte[][] pipelines)
    {
        var loops = threads > 1 ? new LoopLock() : null;
        var running = Enumerable.Range(0, threads).Select(thread => Task.Factory.StartNew(
            () => Run(server, loops, pipelines, thread * pipelines.Length / threads),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)).ToList();
        return running.Sum(task => task.Result);
    }

    private static double Run(KeyValueServer server, LoopLock? loops, byte[][] pipelines, int next)
    {
        var loop = server.Open("127.0.0.1:50000", "127.0.0.1:7000", () => { });
        var client = loop.Client;
        client.Loops = loops;
        var (clock, commands) = (Stopwatch.StartNew(), 0L);
        while (clock.Elapsed < Turn)
        {
            for (var i = 0; i < PipelinesPerRound; i++)
            {
                var (request, start) = (pipelines[next++ % pipelines.Length], 0);
                loops?.Enter();
                loop.Run(request, ref start, request.Length);
                loops?.Exit();
                if (start < request.Length || client.Output.Written[0] == '-')
                {
                    throw new InvalidOperationException("A command was refused.");
                }

                client.Sent(client.Output.Length);
            }

            server.Member.CommitLog();
            commands += PipelinesPerRound * Pipeline;
        }

        return commands / clock.Elapsed.TotalSeconds;
    }
}
