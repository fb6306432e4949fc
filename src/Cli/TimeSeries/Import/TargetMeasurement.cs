using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Writes and counts one measurement of the target. A part is filled while the one before is sent.</summary>
internal sealed class TargetMeasurement(CopySession session, MeasurementPath path, FieldPlan plan) : IPointTarget
{
    private const int MostRefusalsShown = 5;
    private const int CountAttempts = 30;

    private readonly MeasurementReader _reader = new(session.TargetReads, path, plan.Stored);
    private PointPart _filling = new(path.Database, path.Policy, TimePrecision.Nanoseconds);
    private PointPart _sent = new(path.Database, path.Policy, TimePrecision.Nanoseconds);
    private Task<(string? Refused, CliFailure? Failure)>? _write;
    private long _refusals;

    public bool HasRefused => _refusals > 0;

    public Task AddAsync(ReadOnlySpan<byte> point)
    {
        _filling.Add(plan.Apply(point), 0);
        return _filling.IsFull ? SendAsync() : Task.CompletedTask;
    }

    /// <summary>Returns once the target has answered for every point.</summary>
    public async Task FlushAsync()
    {
        await SendAsync();
        await SettleAsync();
    }

    /// <summary>Shows the first few reasons. The comparison counts all that is missing.</summary>
    public void Refuse(string why)
    {
        if (++_refusals <= MostRefusalsShown)
        {
            session.Report.Problem($"{path}: {why}");
        }
    }

    /// <summary>Empty if the target refuses. The comparison only saves work, so the period is then copied.</summary>
    public async Task<FieldTotals> TryReadAsync(Func<MeasurementReader, Task<FieldTotals>> read)
    {
        try
        {
            return await read(_reader);
        }
        catch (QueryRefusal)
        {
            return new();
        }
    }

    public async Task<FieldTotals> CountAsync(Period period)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await _reader.CountAsync(period);
            }
            catch (QueryRefusal) when (session.IsDryRun)
            {
                return new(); // It may lack the database.
            }
            catch (QueryRefusal refusal) when (attempt == CountAttempts)
            {
                throw new ImportStopped(CliFailure.Failed($"{path} cannot be counted: {refusal.Message}."));
            }
            catch (QueryRefusal)
            {
                await session.PauseAsync();
            }
        }
    }

    private async Task SendAsync()
    {
        await SettleAsync();
        if (_filling.Count > 0)
        {
            (_sent, _filling) = (_filling, _sent);
            _filling.Clear();
            _write = session.Target.WriteAsync(_sent.Route, _sent.Text, session.Cancellation);
        }
    }

    private async Task SettleAsync()
    {
        var (refused, failure) = _write is null ? default : await _write;
        _write = null;
        if (failure is not null)
        {
            throw new ImportStopped(failure with { Message = $"writing {path}: {failure.Message}" });
        }

        if (refused is null)
        {
            return;
        }

        var reasons = PointSender.ReasonsOf(refused).DefaultIfEmpty(refused);
        if (reasons.FirstOrDefault(reason => reason != "points beyond retention policy") is { } other)
        {
            Refuse($"the target refused points: {other}");
        }
        else
        {
            session.Report.Warn($"{path}: some points expired while they were copied");
        }
    }
}
