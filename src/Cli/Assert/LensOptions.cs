using System.CommandLine;
using Trefoil.Assertions.Lenses;

namespace Trefoil.Cli.Assert;

/// <summary>The flags of <c>query</c> and <c>explain</c>: each becomes a parameter of the URL, which the node checks.</summary>
internal sealed class LensOptions
{
    private readonly Option<string?> _subject = new("--subject") { Description = "Subject path, such as drug/aspirin.", HelpName = "PATH" };
    private readonly Option<string?> _prefix = new("--prefix") { Description = "All subjects under this path, such as drug. Default: all.", HelpName = "PATH" };

    private readonly (string Parameter, Option<string?> Option)[] _lens =
    [
        ("predicate", new("--predicate") { Description = "Only this predicate.", HelpName = "NAME" }),
        ("lens", LensOption()),
        ("asOf", new("--as-of") { Description = "Use only what was known at this time: ms since 1970, or a date like 2024-05-01 or 2024-05-01T12:00:00Z.", HelpName = "TIME" }),
        ("validAt", new("--valid-at") { Description = "Only claims that are valid at this time, or 'any'. Default: --as-of, or now.", HelpName = "TIME" }),
        ("minTier", new("--min-tier") { Description = "Minimum source class, such as PeerReviewed.", HelpName = "TIER" }),
        ("lifecycle", new("--lifecycle") { Description = "Only these lifecycle states, such as Approved,UnderReview.", HelpName = "STATES" }),
        ("decay", new("--decay") { Description = "Reduce confidence with age, using the half-life of the source class.", HelpName = "on|off" }),
        ("trust", new("--trust") { Description = "Trust in agents from 0 (ignore) to 1 (default), such as KEY:0.5,anonymous:0.", HelpName = "TRUST" }),
    ];

    private readonly Option<bool>[] _switches =
    [
        Normalize(),
        new("--history") { Description = "Also count the claims that their authors have replaced with set." },
    ];

    public IEnumerable<Option> All => [_subject, _prefix, .. _lens.Select(lens => lens.Option), .. _switches];

    public static Option<bool> Normalize() => new("--normalize")
    {
        Description = "Ignore Unicode form, case and white space in texts.",
    };

    /// <summary>The parameters of the URL.</summary>
    public IReadOnlyList<(string Name, string? Value)> Parameters(ParseResult parsed)
    {
        var (subject, prefix) = (parsed.GetValue(_subject), parsed.GetValue(_prefix));
        return
        [
            ("subject", subject), ("prefix", prefix ?? (subject is null ? "" : null)),
            .. _lens.Select(lens => (lens.Parameter, parsed.GetValue(lens.Option))),
            .. _switches.Select(option => (option.Name[2..], parsed.GetValue(option) ? "on" : null)),
        ];
    }

    private static Option<string?> LensOption()
    {
        var option = new Option<string?>("--lens")
        {
            Description = $"How contradictions are resolved: {string.Join(", ", LensKinds.Names)}. Default: recency.",
            HelpName = "LENS",
        };
        option.CompletionSources.Add([.. LensKinds.Names]);
        return option;
    }
}
