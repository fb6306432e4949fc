using System.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Trefoil.Cli.Output;
using Trefoil.Cli.Processes;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Node.Lifetime;
using Trefoil.Storage.Files;

namespace Trefoil.Cli.Serve;

/// <summary>The lifecycle of a node's process: start, log to stdout, wait, shut down gracefully.</summary>
internal static class ServeRun
{
    /// <summary>Runs a server. SIGTERM or SIGINT stops it with exit code 0, during its start too.</summary>
    public static async Task<CliFailure?> UntilSignalAsync(Func<Task<CliFailure?>> run, CancellationToken cancellation)
    {
        using var hangUp = Signals.IgnoreHangUp();
        try
        {
            // System.CommandLine installs its signal handlers only once this method has returned its task.
            return await Task.Run(run, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    public static async Task<CliFailure?> RunAsync(NodeConfig config, bool stopWithStdin, TimeProvider time, CancellationToken cancellation)
    {
        NativeHeap.Confine(isLimited: HeapLimit.Given > 0);
        Priorities.Enable();

        // Otherwise fragmentation causes full collections that stop all threads, and outlast an election timeout.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        using var logs = Logs(config);
        var systemd = new SystemdStatus(time);
        systemd.Starting();
        var stopRequested = StopRequestedAsync(stopWithStdin, cancellation);
        while (true)
        {
            var (host, failure) = await NodeHost.StartAsync(config, logs, time, cancellation);
            if (host is null)
            {
                return new CliFailure(failure!.ExitCode, failure.Message);
            }

            // Key commands allocate so little that the first GC would run under load and copy all startup objects.
            GC.Collect(1);
            GC.Collect(1);

            using var trimmer = HeapTrimmer.ForServer(time);
            var stop = Task.WhenAny(host.StopRequested, stopRequested);
            await using (host)
            {
                await systemd.ServeUntilAsync(
                    stop,
                    () => host.Status.Unready() is [_, ..] reasons ? $"not ready: {string.Join("; ", reasons)}" : "ready",
                    host.Status.RestartWanted);
            }

            if (stop.IsCompleted)
            {
                return null;
            }
        }
    }

    public static async Task StopRequestedAsync(bool stopWithStdin, CancellationToken cancellation)
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = cancellation.Register(() => asked.TrySetResult());
        if (stopWithStdin)
        {
            // Use a dedicated thread: reading a pipe blocks, and the thread pool serves clients.
            new Thread(() =>
            {
                using var stdin = Console.OpenStandardInput();
                while (stdin.ReadByte() >= 0)
                {
                }

                asked.TrySetResult();
            })
            { IsBackground = true, Name = "stdin" }.Start();
        }

        await asked.Task;
    }

    public static ILoggerFactory Logs(NodeConfig config) => LoggerFactory.Create(logging => logging
        .SetMinimumLevel(config.LogLevel switch
        {
            "debug" => LogLevel.Debug,
            "warn" => LogLevel.Warning,
            "error" => LogLevel.Error,
            _ => LogLevel.Information,
        })
        .AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.UseUtcTimestamp = true;
            console.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ ";
            console.ColorBehavior = LoggerColorBehavior.Disabled;
        })
        .AddConsole(console => console.FormatterName =
            config.LogFormat == JsonLog.Format ? JsonLog.FormatterName : ConsoleFormatterNames.Simple)
        .Services.AddSingleton<ConsoleFormatter, JsonLog>());
}
