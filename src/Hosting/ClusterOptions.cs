namespace Trefoil.Hosting;

/// <summary>The settings of one process in a cluster. Only <see cref="Tags"/> may change while it runs.</summary>
public sealed class ClusterOptions
{
    /// <summary>Processes with different names do not join each other.</summary>
    public string Name { get; set; } = "default";

    /// <summary>The IP address to listen on. Any but loopback needs a secret or certificates.</summary>
    public string Bind { get; set; } = "127.0.0.1";

    /// <summary>The name or address at which others reach this process; by default <see cref="Bind"/>.</summary>
    public string Announce { get; set; } = "";

    /// <summary>The UDP and TCP port of gossip. Raft uses the next TCP port.</summary>
    public int Port { get; set; } = 18283;

    /// <summary>A list of <c>host[:port]</c>, with commas. A name stands for all its addresses.</summary>
    public string Seeds { get; set; } = "";

    /// <summary>What other members see about this one; about 500 bytes in all.</summary>
    public IDictionary<string, string> Tags { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>The time between two probes of other members. A death is noticed after about six of them.</summary>
    public TimeSpan ProbeInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Authenticates all traffic between the processes, and must be the same on each.</summary>
    public string Secret { get; set; } = "";

    /// <summary>A directory from <c>trefoil cert init</c>, for mutual TLS and encrypted gossip.</summary>
    public string CertsDir { get; set; } = "";

    /// <summary>Allows a network address without authentication.</summary>
    public bool Insecure { get; set; }

    /// <summary>The directory of the Raft log. A state machine and a leader service need it.</summary>
    public string DataDir { get; set; } = "";

    /// <summary>How many processes found the Raft group, and how many vote in it: 1, 3, 5 or 7.</summary>
    public int Voters { get; set; } = 3;

    /// <summary>Whether this process may found a Raft group. If not, it only joins an existing one.</summary>
    public bool Bootstrap { get; set; } = true;

    /// <summary>After this much silence from the leader, at the least, the others elect a new one.</summary>
    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromMilliseconds(300);

    /// <summary>How long a proposal, a read or leaving may take.</summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>After this much silence a learner is removed, and a voter is replaced if there is a learner.</summary>
    public TimeSpan ReplaceAfter { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a process that stops waits for its leader services to end, and to hand over its vote.</summary>
    public TimeSpan HandOverTimeout { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>The version of the state machine, from 0. See <see cref="IReplicated{T}.GroupVersion"/>.</summary>
    public int Version { get; set; }
}
