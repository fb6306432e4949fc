using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;

namespace Trefoil.Cluster.Failover.Clusters;

/// <summary>What is done to the processes of a cluster, and which roles they have.</summary>
internal static class Faults
{
    public static int NodeAt(this IFailoverCluster cluster, HostPort address) => cluster.Addresses.ToList().IndexOf(address) + 1;

    public static HostPort At(this IFailoverCluster cluster, int node) => cluster.Addresses[node - 1];

    /// <summary>SIGKILL; returns when the process is gone.</summary>
    public static async Task KillAsync(this IFailoverCluster cluster, int node)
    {
        using var process = Process.GetProcessById(cluster.Pid(node));
        process.Kill();
        await process.WaitForExitAsync();
    }

    /// <summary>Stops the process' clock; it still holds its connections.</summary>
    public static Task PauseAsync(this IFailoverCluster cluster, int node) => Tool.SignalAsync(cluster.Pid(node), "-STOP");

    public static Task ResumeAsync(this IFailoverCluster cluster, int node) => Tool.SignalAsync(cluster.Pid(node), "-CONT");

    /// <summary>The first replica of a primary.</summary>
    public static int ReplicaOf(this IFailoverCluster cluster, int primary)
    {
        var view = cluster.View(primary);
        var id = view.Single(n => n.Address == cluster.At(primary)).Id;
        return cluster.NodeAt(view.First(n => n.PrimaryId == id).Address);
    }

    public static bool IsReplicaOf(this IFailoverCluster cluster, int node, int primary)
    {
        var view = cluster.View(primary);
        return view.Single(n => n.Address == cluster.At(node)).PrimaryId == view.Single(n => n.Address == cluster.At(primary)).Id;
    }

    /// <summary>Whether the node votes in the control plane.</summary>
    public static bool IsVoter(this IFailoverCluster cluster, int node) =>
        cluster.Field(1, "raft", "raft_voters").Split(',').Contains(cluster.Say(node, "CLUSTER", "MYID"));

    /// <summary>The leader of the control plane.</summary>
    public static int Leader(this IFailoverCluster cluster)
    {
        var id = cluster.Field(1, "raft", "raft_leader");
        return cluster.NodeAt(cluster.View(1).Single(n => n.Id == id).Address);
    }
}
