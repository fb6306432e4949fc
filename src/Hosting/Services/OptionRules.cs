using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Trefoil.Consensus.Membership;
using Trefoil.Primitives;

namespace Trefoil.Hosting.Services;

/// <summary>Checks <see cref="ClusterOptions"/>, and reads those that are text.</summary>
internal sealed class OptionRules(IServiceProviderIsService services) : IValidateOptions<ClusterOptions>
{
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(30), Longest = TimeSpan.FromDays(7);

    public static string HostOf(ClusterOptions options) =>
        options.Announce.Length > 0 ? options.Announce : options.Bind;

    /// <summary>A seed that cannot be read is null.</summary>
    public static IEnumerable<HostPort?> SeedsOf(ClusterOptions options) =>
        from seed in options.Seeds.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        select IsHost(seed) ? new(seed.Trim('[', ']'), options.Port)
            : TypedAddress.Parse(seed, options.Port) is { Port: > 0 } at && IsHost(at.Host) ? at
            : (HostPort?)null;

    public static string? ProblemOfName(string name) =>
        name is { Length: > 0 and <= SwimLimits.MaxClusterNameBytes } && name.All(c => c is > ' ' and <= '~')
            ? null
            : $"Name must be 1 to {SwimLimits.MaxClusterNameBytes} visible ASCII characters";

    public ValidateOptionsResult Validate(string? name, ClusterOptions options)
    {
        var hasRaft = services.IsService(typeof(RaftService));
        List<string> problems =
            [.. Addresses(options).Concat(Limits(options)).Concat(Raft(options, hasRaft)).OfType<string>()];
        return problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems);
    }

    private static bool IsHost(string host) => host.Length <= SwimLimits.MaxHostBytes && host.All(char.IsAscii)
        && !host.Contains("]:", StringComparison.Ordinal) && Uri.CheckHostName(host) != UriHostNameType.Unknown;

    private static IEnumerable<string?> Addresses(ClusterOptions options) =>
    [
        !IPAddress.TryParse(options.Bind, out var bind) ? $"Bind must be an IP address, not '{options.Bind}'"
        : !IPAddress.IsLoopback(bind) && options is { Secret: "", CertsDir: "", Insecure: false }
            ? $"Refusing to listen on {options.Bind} without authentication. Set Secret or CertsDir, "
                + "or Insecure on a network that you trust"
        : !IsHost(HostOf(options)) || HostOf(options) is "0.0.0.0" or "::"
            ? $"Others cannot reach '{HostOf(options)}'. Set Announce to this machine's name or address"
        : null,
        options.Port is > 0 and < ushort.MaxValue ? null : $"Port must be 1 to 65534, not {options.Port}",
        SeedsOf(options).Contains(null) ? $"Seeds must be host[:port] with commas, not '{options.Seeds}'" : null,
    ];

    private static IEnumerable<string?> Limits(ClusterOptions options) =>
    [
        ProblemOfName(options.Name),
        MemberMetadata.Encode(options.Tags, hasRaft: false).Length is > SwimLimits.MaxMetadataBytes and var bytes
            ? $"Tags take {bytes} bytes, and may take {SwimLimits.MaxMetadataBytes}. Remove or shorten some"
            : null,
        .. from time in new (string Name, TimeSpan Value)[]
        {
            (nameof(options.ProbeInterval), options.ProbeInterval),
            (nameof(options.ReplaceAfter), options.ReplaceAfter),
            (nameof(options.ElectionTimeout), options.ElectionTimeout),
            (nameof(options.RequestTimeout), options.RequestTimeout),
            (nameof(options.HandOverTimeout), options.HandOverTimeout),
        }
           where time.Value < Shortest || time.Value > Longest
           select $"{time.Name} must be 30 ms to 7 days, written as 00:00:01.5, not {time.Value}",
    ];

    private static IEnumerable<string?> Raft(ClusterOptions options, bool hasRaft) =>
    [
        options.Voters is 1 or 3 or 5 or 7 ? null : $"Voters must be 1, 3, 5 or 7, not {options.Voters}",
        options.Version >= 0 ? null : $"Version must be 0 or more, not {options.Version}",
        hasRaft && options.DataDir.Length == 0 ? "Raft needs DataDir, a directory for this process alone" : null,
        options.ReplaceAfter < 2 * options.ElectionTimeout ? "ReplaceAfter must be twice ElectionTimeout or more"
            : null,
        !hasRaft && RaftSettingsOf(options) != RaftSettingsOf(new())
            ? "DataDir, Voters, Bootstrap, ElectionTimeout, RequestTimeout, ReplaceAfter, HandOverTimeout and Version "
                + "are settings of Raft. Remove them, or call AddRaft or AddLeaderService"
            : null,
    ];

    private static (string, int, bool, TimeSpan, TimeSpan, TimeSpan, TimeSpan, int) RaftSettingsOf(ClusterOptions o) =>
        (o.DataDir, o.Voters, o.Bootstrap, o.ElectionTimeout, o.RequestTimeout, o.ReplaceAfter, o.HandOverTimeout,
            o.Version);
}
