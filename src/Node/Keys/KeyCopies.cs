using Trefoil.KeyValue.Server;
using Trefoil.Replication;
using Trefoil.Sharding.Copies;

namespace Trefoil.Node.Keys;

/// <summary>Puts a replica's progress in regaining its keys into an operator's words.</summary>
internal static class KeyCopies
{
    /// <summary>Null unless the member lacks its copy.</summary>
    public static CopyProgress? Of(KeyValueServer server)
    {
        if (server.Replication.Status is not { Regaining: { } regaining } status)
        {
            return null;
        }

        var step = regaining.Step switch
        {
            RegainStep.Rewinding => "undoing writes that its primary does not have",
            RegainStep.Receiving => "receiving a snapshot",
            RegainStep.Loading => "loading a snapshot",
            _ => "catching up",
        };
        var isLocal = regaining.Step is RegainStep.Rewinding or RegainStep.Loading;
        var obstacle = regaining switch
        {
            { Failure: { } failure } => $"the last try failed: {failure}",
            _ when isLocal => null,
            _ when !status.LinkUp => "its primary does not answer",
            { Step: RegainStep.CatchingUp } when server.Memory.IsTooFullToCopy =>
                "it has no memory for its primary's keys. Raise its limit and restart it",
            _ when !server.Disk.MayCopyMore => "its disk is full. Free space on it, or enlarge it",
            { Restarts: > 1 and var restarts } =>
                $"the snapshot has begun {restarts + 1} times, as the primary cannot keep the writes that are made "
                + "meanwhile. Reduce the writes, or give the primary more free disk space or a larger repl-backlog-size",
            _ => null,
        };
        return new(
            CopyProgress.Keys, step, regaining.DoneBytes, regaining.TotalBytes, isLocal ? 0 : regaining.BytesPerSecond,
            obstacle);
    }
}
