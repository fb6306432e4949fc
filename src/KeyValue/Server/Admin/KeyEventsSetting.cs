using Trefoil.KeyValue.PubSub;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>The row of <c>notify-keyspace-events</c> in <see cref="ConfigTable"/>.</summary>
internal static class KeyEventsSetting
{
    private const string Name = "notify-keyspace-events";

    public static ConfigParameter Row { get; } = new(
        Name,
        "Classes of keyspace notifications to publish, as in Redis, such as KEA (empty = none). With automatic placement, "
        + "CONFIG SET stores a value for all nodes, which then replaces this one.",
        SettingType.TextOf($"letters of '{KeyEventText.Letters}'", value => value.All(KeyEventText.Letters.Contains)
            ? null
            : $"Invalid event class character. Use '{KeyEventText.Letters}'."),
        "",
        server => KeyEventText.Show(server.Events.Selected),
        (server, value) =>
        {
            server.Settings.Asked[Name] = value; // What is shown may lack a letter.
            server.Events.Select(KeyEventText.Parse(value));
        })
    {
        SharedKey = KeyEventPublisher.SharedKey,
        Stored = (_, value) => value == "" ? KeyEventPublisher.SharedOff : string.Concat(value.Distinct()),
        WasUnchecked = true,
    };
}
