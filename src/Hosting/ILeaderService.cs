namespace Trefoil.Hosting;

/// <summary>Background work that runs on one process of the cluster at a time.</summary>
public interface ILeaderService
{
    /// <summary>Runs while this process leads. If it throws, it is run again after a second.</summary>
    /// <param name="fencingToken">Higher than that of every earlier leader. A paused process may notice its
    /// cancellation late, so pass this to other systems and have them refuse lower ones.</param>
    /// <param name="cancellationToken">Cancelled when leadership is lost or the host stops.</param>
    Task RunAsync(long fencingToken, CancellationToken cancellationToken);
}
