using System.Globalization;

namespace Trefoil.KeyValue.Sentinel;

/// <summary>The events that Redis Sentinel publishes for a change, with its payloads and in its order.</summary>
internal static class SentinelEvents
{
    public static List<(string Channel, string Text)> Between(SentinelState before, SentinelState now)
    {
        var (events, primary) = (new List<(string, string)>(), now.Primary);
        if (before.Primary.Address != primary.Address)
        {
            events.Add(("+switch-master", $"{primary.Name} {At(before.Primary)} {At(primary)}"));

            // After a switch Sentinel finds all replicas anew. node-redis hears only that, and not the switch.
            before = before with { Primary = primary with { IsDown = false }, Replicas = [] };
        }

        events.AddRange(OfPrimary(before.Primary.IsDown, now));
        events.AddRange(OfGroup("slave", before.Replicas, now.Replicas, primary));
        events.AddRange(OfGroup("sentinel", before.Sentinels, now.Sentinels, primary));
        return events;
    }

    private static (string, string)[] OfPrimary(bool wasDown, SentinelState now)
    {
        var text = Describe("master", now.Primary);
        var votes = string.Create(CultureInfo.InvariantCulture, $"#quorum {now.Quorum}/{now.Quorum}");
        return (wasDown, now.Primary.IsDown) switch
        {
            (false, true) => [("+sdown", text), ("+odown", $"{text} {votes}")],
            (true, false) => [("-sdown", text), ("-odown", text)],
            _ => [],
        };
    }

    /// <summary>Sentinel has no event for an instance that is removed, so such a one goes down.</summary>
    private static IEnumerable<(string, string)> OfGroup(
        string type, IReadOnlyList<Instance> before, IReadOnlyList<Instance> now, Instance primary)
    {
        var removed = before.Where(old => Find(now, old) is null).Select(old => old with { IsDown = true });
        foreach (var instance in now.Concat(removed))
        {
            var (known, text) = (Find(before, instance), $"{Describe(type, instance)} @ {primary.Name} {At(primary)}");
            if (known is null)
            {
                yield return ($"+{type}", text);
            }

            var wasDown = known is { IsDown: true };
            if (instance.IsDown != wasDown)
            {
                yield return (instance.IsDown ? "+sdown" : "-sdown", text);
            }
        }
    }

    private static Instance? Find(IReadOnlyList<Instance> all, Instance wanted) =>
        all.FirstOrDefault(each => each.Name == wanted.Name && each.Address == wanted.Address);

    private static string Describe(string type, Instance instance) => $"{type} {instance.Name} {At(instance)}";

    private static string At(Instance instance) =>
        string.Create(CultureInfo.InvariantCulture, $"{instance.Address.Host} {instance.Address.Port}");
}
