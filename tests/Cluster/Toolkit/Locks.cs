using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Hosting;

namespace Trefoil.Cluster.Toolkit;

/// <summary>One lock. <c>lock NAME</c> takes it if it is free, <c>free</c> frees it, and both return its holder.</summary>
/// <remarks>The tag <c>code</c> makes a member behave differently, although it has the same build.</remarks>
internal sealed class Locks(Hooks hooks, IConfiguration? settings = null) : IStateMachine
{
    public string Code { get; init; } = settings?["Tags:code"] ?? "";

    public string Holder { get; private set; } = "";

    public static void Add(ClusterBuilder cluster) => cluster.AddRaft<Locks>();

    public static void AddWithJob(ClusterBuilder cluster) => cluster.AddRaft<Locks>().AddLeaderService<Job>();

    public byte[] Apply(ReadOnlySpan<byte> command)
    {
        hooks.Pass("apply");
        Holder = Encoding.ASCII.GetString(command).TrimEnd().Split(' ') switch
        {
            ["lock", var name] => Holder.Length == 0 ? name : Holder,
            ["free"] when Code == "ignoring" => Holder,
            ["free"] when Code is not ("old" or "ancient") => "",
            var words => throw new ArgumentException($"unknown command {words[0]}"),
        };
        return Encoding.ASCII.GetBytes(Code == "verbose" ? $"held by {Holder}" : Holder);
    }

    public byte[] Snapshot()
    {
        hooks.Pass("snapshot");
        return Encoding.ASCII.GetBytes(Holder);
    }

    public void Restore(ReadOnlySpan<byte> snapshot) => Holder = Code == "ancient" && snapshot is [(byte)'B']
        ? throw new FormatException("unknown format")
        : Encoding.ASCII.GetString(snapshot);

    private sealed class Job(Hooks hooks, ILogger<Job> log) : ILeaderService
    {
        public async Task RunAsync(long fencingToken, CancellationToken cancellationToken)
        {
            log.Log(LogLevel.Information, default, fencingToken, null, (token, _) => $"the job has token {token}");
            await new TaskCompletionSource().Task.WaitAsync(cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await hooks.PassAsync("job");
        }
    }
}

internal static class LockCalls
{
    public static IReplicated<Locks> Locks(this Member member) => member.Get<IReplicated<Locks>>();

    public static async Task<string> DoAsync(this Member member, string command, int bytes = 0) =>
        Encoding.ASCII.GetString(await member.Locks().ProposeAsync(Encoding.ASCII.GetBytes(command.PadRight(bytes))));

    public static Task<string> HolderAsync(this Member member) => member.Locks().ReadAsync(locks => locks.Holder);

    public static Task<string[]> HoldersAsync(this Member[] all) => Task.WhenAll(all.Select(HolderAsync));

    /// <summary>The fencing token of its last job; 0 if it had none.</summary>
    public static long Token(this Member member) =>
        long.TryParse(member.Log.Split("the job has token ").Skip(1).LastOrDefault()?.Split(' ')[0], out var token)
            ? token
            : 0;

    /// <summary>The member whose job runs in the present term.</summary>
    public static async Task<Member> LeaderAsync(this IEnumerable<Member> all) => (await Eventually.See(
        "the job", "a leader",
        () => Task.FromResult(
            all.FirstOrDefault(each => each.Locks().IsLeader && each.Token() == each.Gauge("trefoil.raft.term"))),
        leader => leader is not null, SeededNodes.Deadline))!;
}
