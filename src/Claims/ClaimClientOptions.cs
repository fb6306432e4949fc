namespace Trefoil.Claims;

/// <summary>How a <see cref="ClaimClient"/> signs, logs in and waits.</summary>
public sealed record ClaimClientOptions
{
    /// <summary>Signs votes, reviews, retractions, and the claims that name this agent or none.</summary>
    public SigningKey? Key { get; init; }

    /// <summary>The user to log in as. A token needs none.</summary>
    public string? User { get; init; }

    /// <summary>The user's password, or a token.</summary>
    public string? Password { internal get; init; }

    /// <summary>The copies that a claim needs: local, one, quorum (the default) or all.</summary>
    public string? Ack { get; init; }

    /// <summary>Whether a read that no majority of the owners confirms gives a warning instead of failing.</summary>
    public bool Stale { get; init; }

    /// <summary>Whether such a read fails even on a node with <c>stale_reads</c>.</summary>
    public bool Quorum { get; init; }

    /// <summary>
    /// Told when an answer may miss recent claims, or an update is not valid now. By default the warning goes to the
    /// standard error.
    /// </summary>
    public Action<string>? OnWarning { get; init; }

    /// <summary>For how long a request is retried. One attempt may take a third of it.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Makes the connections, for instance with your own CA. The client does not dispose it.</summary>
    public HttpMessageHandler? Handler { get; init; }
}

/// <summary>Which claims to resolve, and how. Times are Unix milliseconds.</summary>
public sealed record ClaimQuery
{
    /// <summary>One subject.</summary>
    public string? Subject { get; init; }

    /// <summary>A subject and all below it. Without this and <see cref="Subject"/>, everything.</summary>
    public string? Prefix { get; init; }

    /// <summary>Only this predicate.</summary>
    public string? Predicate { get; init; }

    /// <summary>How conflicts are resolved; the default is recency.</summary>
    public string? Lens { get; init; }

    /// <summary>Only what was known at this time.</summary>
    public long? AsOf { get; init; }

    /// <summary>Only claims that hold at this time. The default is <see cref="AsOf"/>, or now.</summary>
    public long? ValidAt { get; init; }

    /// <summary>Whether claims of all periods count, if <see cref="ValidAt"/> is null.</summary>
    public bool AnyValidity { get; init; }

    /// <summary>The lowest source class that counts.</summary>
    public string? MinTier { get; init; }

    /// <summary>Only claims in these review states.</summary>
    public IReadOnlyList<string>? Lifecycle { get; init; }

    /// <summary>Whether confidence falls with age.</summary>
    public bool Decay { get; init; }

    /// <summary>The trust in agents, from 0 to 1.</summary>
    public IReadOnlyDictionary<string, double>? Trust { get; init; }

    /// <summary>Whether each answer's JSON says which rule decided.</summary>
    public bool Explain { get; init; }

    /// <summary>Whether texts are equal that differ only in Unicode form, case or white space.</summary>
    public bool Normalize { get; init; }

    /// <summary>Whether claims that their authors have replaced count too.</summary>
    public bool History { get; init; }

    internal (string, string?)[] Parameters =>
    [
        ("subject", Subject), ("prefix", Prefix ?? (Subject is null ? "" : null)), ("predicate", Predicate),
        ("lens", Lens), ("asOf", Text(AsOf)), ("validAt", Text(ValidAt) ?? (AnyValidity ? "any" : null)),
        ("minTier", MinTier),
        ("lifecycle", Lifecycle is null ? null : string.Join(',', Lifecycle)), ("decay", Decay ? "on" : null),
        ("trust", Trust is { Count: > 0 }
            ? string.Join(',', Trust.Select(each => $"{each.Key}:{Text(ClaimCodec.DigitsOf(each.Value))}"))
            : null),
        ("explain", Explain ? "true" : null), ("normalize", Normalize ? "on" : null), ("history", History ? "on" : null),
    ];

    private static string? Text(decimal? number) => number?.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
