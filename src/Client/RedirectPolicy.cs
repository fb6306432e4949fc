using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Client;

/// <summary>What a cluster client does after a reply.</summary>
internal enum NextStep
{
    /// <summary>The reply is the result.</summary>
    Return,

    /// <summary>It is MOVED or ASK: send the command to the node that it names.</summary>
    Follow,

    /// <summary>The command did not run and may run soon: send it again after a pause.</summary>
    Retry,

    /// <summary>The reply was lost, so the command may have run. Only a repeatable one may be sent again.</summary>
    Unknown,
}

/// <summary>Which replies a cluster client follows or retries, and for how long. Callers own connections.</summary>
internal sealed record RedirectPolicy(RetrySchedule Retries)
{
    /// <summary>Error codes that mean the node did not run the command but may accept it soon.</summary>
    public static readonly string[] NodeNotReady = ["CLUSTERDOWN", "TRYAGAIN", "LOADING"];

    /// <summary>The node's codes, plus the client's own for a command that it never sent.</summary>
    public static readonly string[] NotRun = [.. NodeNotReady, "UNREACHABLE"];

    /// <summary>The codes that lead to <see cref="NextStep.Retry"/>.</summary>
    public string[] WaitsOut { get; init; } = NotRun;

    public NextStep After(RespReply reply, HostPort asked, out Redirect redirect)
    {
        var (said, code) = (Redirect.Parse(reply, asked), reply.IsError ? reply.Text!.Split(' ')[0] : "");
        redirect = said ?? default;
        return said is not null ? NextStep.Follow
            : WaitsOut.Contains(code) ? NextStep.Retry
            : code == "CONNECTIONLOST" ? NextStep.Unknown
            : NextStep.Return;
    }
}
