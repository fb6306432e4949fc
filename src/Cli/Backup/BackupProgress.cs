using Trefoil.Admin.Snapshots;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Cli.Progress;

namespace Trefoil.Cli.Backup;

/// <summary>Shows the sequential steps of a backup, restore or verification.</summary>
internal sealed class BackupProgress(ProgressDisplay display)
{
    private readonly Dictionary<string, ProgressStep> _steps = [];

    public void Show(RunProgress progress) => Show(
        progress.Phase switch
        {
            RunPhase.Export => $"backing up {progress.Model}",
            RunPhase.Check => "checking the repository",
            RunPhase.Restore => $"restoring {progress.Model}",
            _ => $"comparing {progress.Model}",
        },
        progress.Items, progress.ExpectedItems, progress.Bytes);

    public void Show(VerifyProgress progress) => Show("verifying", progress.Objects, progress.ExpectedObjects, progress.Bytes);

    public void ShowReading(VerifyProgress progress) =>
        Show("reading the archive", progress.Objects, progress.ExpectedObjects, progress.Bytes);

    private void Show(string name, long done, long expected, long bytes)
    {
        var state = (expected >= done && expected > 0 ? $"{done} of {expected}" : $"{done}")
            + (bytes > 0 ? $", {Say.Bytes(bytes)}" : "");
        lock (_steps)
        {
            var isNew = !_steps.ContainsKey(name);
            if (isNew)
            {
                _steps.Values.ToList().ForEach(earlier => display.Show(earlier, 1, 1, "done", line: null));
                _steps[name] = display.Begin(name);
            }

            display.Show(_steps[name], done, expected, state, isNew ? name : $"{name}: {state}", isNew);
        }
    }
}
