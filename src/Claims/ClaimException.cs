using System.Text.Json;

namespace Trefoil.Claims;

/// <summary>A node refused a request, or none answered it in time.</summary>
public sealed class ClaimException : Exception
{
    internal ClaimException(int status, string code, string message, Exception? cause = null)
        : base(message, cause) => (Status, Code) = (status, code);

    /// <summary>The HTTP status; 0 if no node answered.</summary>
    public int Status { get; }

    /// <summary>The problem's stable code, or <c>unreachable</c>.</summary>
    public string Code { get; }

    internal byte[] Body { get; private init; } = [];

    /// <summary>Whether another attempt or another node may succeed.</summary>
    internal bool IsTransient => Status is 0 or 421 or 502 or 503 or 504 || Code == "rate_limited";

    /// <summary>Why the node could not resolve one subject and predicate of a page; null if it could.</summary>
    internal static ClaimException? Of(Answer answer)
    {
        if (answer.Json.Flag("tooManyClaims"))
        {
            return new(422, "too_many_claims", $"{answer.Subject} has too many claims under {answer.Predicate}: use the recency lens");
        }

        return answer.Json.Flag("noModel")
            ? new(404, "no_model", $"no model applies to {answer.Subject}: run 'trefoil assert learn'")
            : null;
    }

    /// <summary>Reads a problem. <paramref name="where"/> begins the message.</summary>
    internal static ClaimException Of(int status, byte[] body, string where)
    {
        string? code = null, field = null, detail = null;
        try
        {
            var json = JsonElement.Parse(body);
            (code, field, detail) = (json.Text("code"), json.Text("field"), json.Text("detail"));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // A proxy's error page.
        }

        var hint = status == 414
            ? "the URL is too long: name fewer agents in trust, or raise the limit of a proxy on the way"
            : "is it the api_port of a Trefoil node?";
        var what = code is null ? $"status {status}; {hint}"
            : field is null ? $"{code}: {detail}" : $"{code} ({field}): {detail}";
        return new(status, code ?? "", $"{where}: {what}") { Body = body };
    }
}
