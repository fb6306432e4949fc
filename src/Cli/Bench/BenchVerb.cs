using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Bench;

/// <summary>Runs the models one after another: prepare, measure, clean up. Notes and progress go to
/// <paramref name="error"/>. <paramref name="showsProgress"/> is true if stderr is a terminal.</summary>
internal sealed class BenchVerb(BenchPlan plan, TextWriter error, bool showsProgress, TimeProvider time)
{
    private static readonly TimeSpan Refresh = TimeSpan.FromMilliseconds(250);

    // After Ctrl-C the process has 30 seconds.
    private static readonly TimeSpan CleanUpPatience = TimeSpan.FromSeconds(20);

    public BenchReport Report { get; } = new(plan);

    public async Task RunAsync(string model, IWorkload workload, CancellationToken cancellation)
    {
        using var tooLong = new CancellationTokenSource(Timeouts.Progress, time);
        using var preparing = CancellationTokenSource.CreateLinkedTokenSource(tooLong.Token, cancellation);
        try
        {
            await ShowAsync($"{model}: preparing");
            if (await workload.PrepareAsync(preparing.Token) is { } failure)
            {
                Report.Skipped.Add((model, failure with { Message = Screen.Safe(failure.Message) }));
                return;
            }

            await MeasureAsync(model, workload, cancellation);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            Report.Skipped.Add(
                (model, CliFailure.Unreachable("preparing took too long. Check the nodes, or lower --keyspace.")));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The results so far are printed.
        }
        finally
        {
            await ShowAsync($"{model}: cleaning up");
            using var deadline = new CancellationTokenSource(Timeouts.Progress, time);
            await using var shortened = cancellation.Register(() => deadline.CancelAfter(CleanUpPatience));
            if (await workload.CleanUpAsync(deadline.Token) is { } stays)
            {
                Report.LeftBehind.Add(stays);
            }

            await ShowAsync("");
        }
    }

    private async Task MeasureAsync(string model, IWorkload workload, CancellationToken cancellation)
    {
        var run = new LoadRun(plan, workload, time);
        var running = run.RunAsync(cancellation);
        long Done() => run.Reads.Requests + run.Writes.Requests;
        while (showsProgress && await Task.WhenAny(running, Task.Delay(Refresh, time, CancellationToken.None)) != running)
        {
            var part = Math.Min(1, run.Elapsed / plan.Duration ?? ((double)Done() / plan.Requests));
            await ShowAsync(
                $"{model}: [{new string('#', (int)(20 * part)),-20}] {Done() / run.Elapsed.TotalSeconds:0} requests/s, "
                + $"{run.Reads.Errors + run.Writes.Errors} errors");
        }

        await running;
        await ShowAsync("");
        Report.Rows.AddRange(new[] { (Name: "write", Tally: run.Writes), (Name: "read", Tally: run.Reads) }
            .Where(kind => kind.Tally.Requests + kind.Tally.Errors > 0)
            .Select(kind => new BenchRow(
                model, kind.Name, workload.Nodes, workload.ItemsOf(kind.Tally == run.Reads), run.Elapsed, kind.Tally)));
        if (run.GaveUp)
        {
            error.WriteLine(
                $"{model}: stopped, because no request succeeded for {Timeouts.Reply.TotalSeconds:0} s.");
        }
        else if (!cancellation.IsCancellationRequested && Done() / run.Elapsed.TotalSeconds < 0.95 * plan.Rate)
        {
            error.WriteLine(
                $"{model}: the rate was not reached, so the latencies include queueing. More --clients may help.");
        }
    }

    private Task ShowAsync(string line) => showsProgress ? error.WriteAsync($"\r{line,-70}\r{line}") : Task.CompletedTask;
}
