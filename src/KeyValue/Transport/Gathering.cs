using Trefoil.KeyValue.Engine.Log;

namespace Trefoil.KeyValue.Transport;

/// <summary>Lets a busy event loop finish the requests that have arrived before the next batch is replicated.</summary>
/// <remarks>Clients that have just been answered are often back at once. Without this they would miss the next batch,
/// and stay apart from the other clients. The loop never waits for a request that has not arrived.</remarks>
internal sealed class Gathering(KeyLog log)
{
    /// <summary>A loop that always has requests still ends a batch after so many further rounds.</summary>
    private const int MostRounds = 3;

    private bool _isOn;
    private int _rounds;

    private bool IsBatchOnItsWay => log.Batch.EndLsn is not LogBatch.None and var end && log.ReleasedLsn < end;

    /// <summary>The loop is about to commit records, and has many clients to answer.</summary>
    public void Begin()
    {
        if (log.Batch.EndLsn != LogBatch.None)
        {
            _isOn = log.Batch.IsGathering = true;
        }
    }

    /// <summary>True if the loop must look for requests without sleeping, and <see cref="End"/> this if it finds none.</summary>
    /// <param name="isWokenByAck">An acknowledgement would wake the loop.</param>
    public bool WantsRound(bool isWokenByAck)
    {
        if (!_isOn || (isWokenByAck && IsBatchOnItsWay))
        {
            return false;
        }

        if (++_rounds > MostRounds)
        {
            End();
        }

        return _isOn;
    }

    public void End()
    {
        _isOn = false;
        _rounds = 0;
        log.EndGathering();
    }
}
