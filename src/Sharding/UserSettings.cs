using System.Text;
using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>Users as cluster settings: <c>user.NAME</c> is a check value, a space, and the user's rules.</summary>
/// <remarks>
/// The check value is a hash of the value that is replaced. An edit based on an old topology is therefore refused, and
/// cannot bring back a password or right that was revoked meanwhile.
/// </remarks>
internal static class UserSettings
{
    public const string Prefix = "user.";
    public const string Conflict = "TRYAGAIN The user was changed at the same time";

    /// <summary>The name and rules of a source's user that a standby holds back, since it would end the follower's
    /// login. There are no rules if the source has no such user.</summary>
    public const string WithheldKey = "withheld_user";

    /// <summary>Half of all settings, so that users cannot crowd out the cluster's own.</summary>
    public const int MaxUsers = Topology.MaxSettings / 2;

    private const int CheckLength = 17;

    public static bool IsUser(Setting setting) => setting.Key.StartsWith(Prefix, StringComparison.Ordinal);

    public static string RulesOf(string value) => value[Math.Min(CheckLength, value.Length)..];

    public static string ValueOf(string? replaced, string rules) =>
        $"{Hash64.Of(Encoding.UTF8.GetBytes(replaced ?? "")):x16} {rules}";

    /// <summary>The topology as clients may see it.</summary>
    public static Topology WithoutUsers(Topology topology) => topology.Settings.Any(IsSecret)
        ? topology with { Settings = [.. topology.Settings.Where(setting => !IsSecret(setting))] }
        : topology;

    public static (string Name, string Rules)? WithheldIn(Topology topology) =>
        topology.SettingOf(WithheldKey)?.Split(' ', 2) is [var name, var rules] ? (name, rules) : null;

    /// <summary>Never refuses at level 1, just like release 0.1.0.</summary>
    public static string? Problem(Topology topology, TopologyCommand.SetSetting set) =>
        !IsUser(new(set.Key, set.Value)) || set.Value.Length == 0 || FeatureLevel.Of(topology) < FeatureLevel.Users ? null
        : topology.SettingOf(set.Key) is var old && !set.Value.StartsWith(ValueOf(old, ""), StringComparison.Ordinal) ? Conflict
        : old is null && topology.Settings.Count(IsUser) >= MaxUsers ? $"ERR A cluster has at most {MaxUsers} users"
        : null;

    private static bool IsSecret(Setting setting) => IsUser(setting) || setting.Key == WithheldKey;
}
