namespace Trefoil.Http;

/// <summary>The settings <c>otlp_endpoint</c>, <c>otlp_headers</c> and <c>otlp_interval_ms</c>.</summary>
internal sealed record OtlpSettings
{
    /// <summary>Empty turns the export off.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>A secret: <c>name=value</c> pairs, separated by commas. Values may be percent-encoded.</summary>
    public string Headers { get; init; } = "";

    public int IntervalMs { get; init; } = 15_000;

    /// <summary>An endpoint without a path gets the standard one.</summary>
    public Uri Url => new Uri(Endpoint) is { AbsolutePath: "/" } root
        ? new UriBuilder(root) { Path = "/v1/metrics" }.Uri
        : new(Endpoint);

    /// <summary>Neither this message nor the next quotes the value, which may hold a credential.</summary>
    public static string? EndpointProblem(string text) => text.Length == 0
        || (Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "" })
        ? null
        : "otlp_endpoint must be a URL like http://collector:4318. Credentials go into otlp_headers";

    public static string? HeadersProblem(string text)
    {
        using var request = new HttpRequestMessage();
        return Pairs(text).All(pair => pair.Value.Length > 0 && !pair.Value.AsSpan().ContainsAnyExceptInRange(' ', '~')
            && request.Headers.TryAddWithoutValidation(pair.Name, pair.Value))
            ? null
            : "otlp_headers must be request headers in ASCII, like 'Authorization=Bearer abc,X-Tenant=a'";
    }

    public static IEnumerable<(string Name, string Value)> Pairs(string headers) =>
        from pair in headers.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        let parts = pair.Split('=', 2, StringSplitOptions.TrimEntries)
        select (parts[0], Uri.UnescapeDataString(parts.ElementAtOrDefault(1) ?? ""));

    /// <summary>A record would print the headers.</summary>
    public override string ToString() => nameof(OtlpSettings);
}
