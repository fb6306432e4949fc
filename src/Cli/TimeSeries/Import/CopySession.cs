using Trefoil.Cli.TimeSeries.Moving;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>What all steps of one <c>ts import</c> share.</summary>
internal sealed record CopySession(
    QueryStream Source, TsClient Target, QueryStream TargetReads, CopyReport Report, bool IsDryRun, bool CopiesAll,
    CancellationToken Cancellation)
{
    public TargetSchema Schema { get; } = new(Target, IsDryRun, Report.Warn, Cancellation);

    public CopyResult Result { get; } = new(Report, IsDryRun);

    public Task PauseAsync() => Task.Delay(TimeSpan.FromSeconds(1), Target.Time, Cancellation);
}
