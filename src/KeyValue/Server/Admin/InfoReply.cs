using System.Text;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>INFO, with Valkey 9.1's sections and field names. Fields of missing features are omitted.</summary>
internal static class InfoReply
{
    private delegate void Section(InfoText text, KeyValueServer server);

    /// <summary>Sections, in Redis' order, and whether a plain INFO shows them.</summary>
    private static readonly (string Name, bool ByDefault, Section Write)[] Sections =
    [
        ("server", true, InfoSections.Server),
        ("clients", true, InfoSections.Clients),
        ("memory", true, InfoSections.Memory),
        ("persistence", true, InfoPersistence.Write),
        ("stats", true, InfoSections.Statistics),
        ("replication", true, InfoSections.Replication),
        ("cpu", true, InfoSections.Cpu),
        ("modules", true, InfoSections.Modules),
        ("commandstats", false, InfoSections.Commands),
        ("errorstats", true, InfoSections.Errors),
        ("latencystats", false, InfoSections.Latencies),
        ("cluster", true, InfoSections.Cluster),
        ("raft", true, InfoSections.Raft),
        ("keyspace", true, InfoSections.Keyspace),
    ];

    public static void Run(CommandContext context)
    {
        var asked = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        for (var i = 1; i < context.Count; i++)
        {
            asked.Add(Encoding.Latin1.GetString(context[i]));
        }

        var everything = asked.Contains("all") || asked.Contains("everything");
        var defaults = asked.Count == 0 || asked.Contains("default");
        var client = context.Client;
        var text = new InfoText { IsStandalone = client.SeesStandalone, Primary = client.ShownPrimary };
        foreach (var (name, byDefault, write) in Sections)
        {
            if (everything || (defaults && byDefault) || asked.Contains(name))
            {
                text.Begin(name);
                write(text, context.Server);
            }
        }

        context.Reply.Verbatim("txt", text.ToString());
    }
}
