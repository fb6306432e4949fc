using System.Globalization;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Http;

namespace Trefoil.Assertions.Http;

/// <summary>Reads query parameters: what does not fit is refused by name.</summary>
internal static class Parameters
{
    /// <summary>true or false (on and off, 1 and 0 too); false if it is not given.</summary>
    public static Invalid? Flag(Exchange exchange, string name, out bool value)
    {
        var text = exchange.Parameter(name)?.ToString();
        value = text is "true" or "on" or "1";
        return text is null or "true" or "on" or "1" or "false" or "off" or "0" ? null : Bad(name, "true or false", text);
    }

    /// <summary>Reads and removes the parameters that all reads have in common.</summary>
    public static Invalid? TakeRule(Exchange exchange)
    {
        var invalidQuorum = Flag(exchange, IncompleteAnswer.Quorum, out var isQuorum);
        var invalidStale = Flag(exchange, IncompleteAnswer.Stale, out var isStale);
        exchange.Rule = IncompleteAnswer.RuleOf(isQuorum, isStale);
        exchange.Target.Remove(IncompleteAnswer.Quorum);
        exchange.Target.Remove(IncompleteAnswer.Stale);
        return isQuorum && isStale
            ? new(RefusalCodes.BadParameter, "?stale", IncompleteAnswer.Contradiction)
            : invalidQuorum ?? invalidStale;
    }

    /// <summary>An instant, as the lenses read theirs; null if it is not given.</summary>
    public static Invalid? Time(Exchange exchange, string name, out long? ms)
    {
        ms = null;
        var text = exchange.Parameter(name)?.ToString();
        if (text is null)
        {
            return null;
        }

        var invalid = InstantText.Read(name, text, out var instant);
        ms = invalid is null ? instant : null;
        return invalid is null ? null : invalid with { Field = "?" + name };
    }

    /// <summary>A whole number in a range; <paramref name="otherwise"/> if it is not given.</summary>
    public static Invalid? Number(Exchange exchange, string name, long min, long max, long otherwise, out long value)
    {
        value = otherwise;
        var text = exchange.Parameter(name)?.ToString();
        return text is null || (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value) && value >= min && value <= max)
            ? null
            : Bad(name, $"a whole number from {min} to {max}", text);
    }

    public static Invalid Bad(string name, string wanted, string found) =>
        new(RefusalCodes.BadParameter, "?" + name, $"{name} must be {wanted}, not '{found}'");
}
