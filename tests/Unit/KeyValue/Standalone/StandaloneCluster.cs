using Trefoil.Sharding;
using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Standalone;

/// <summary>Scripted clusters in standalone mode.</summary>
internal static class StandaloneCluster
{
    public static ScriptedCluster OfOne()
    {
        var cluster = RespSession.Whole();
        cluster.Set(FeatureLevel.Key, FeatureLevel.Text(FeatureLevel.Newest));
        cluster.Set(PlacementSettings.StandaloneKey, "true");
        return cluster;
    }

    public static void Set(this ScriptedCluster cluster, string key, string value) =>
        Assert.IsType<CommandResult.Done>(cluster.Commit(id => new TopologyCommand.SetSetting(id, key, value)), exactMatch: false);

    /// <summary>Runs commands that are separated by semicolons, and gives all replies on one line.</summary>
    public static string Run(this RespSession session, string commands) =>
        string.Concat(commands.Split("; ").Select(command => session.Call(command))).Flat();

    public static string Flat(this string replies) => replies.Replace("\r\n", " ", StringComparison.Ordinal).TrimEnd();
}
