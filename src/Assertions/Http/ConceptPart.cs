using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;

namespace Trefoil.Assertions.Http;

/// <summary>One node's share of a concept's children, read page by page. One call at a time.</summary>
/// <param name="ask">Asks the node for so many children after one; null if it does not reply.</param>
internal sealed class ConceptPart(Func<Utf8Text, int, Task<PeerAnswer?>> ask)
{
    /// <summary>Those read so far, in the order of their places.</summary>
    public List<ConceptSummary> Children { get; } = [];

    /// <summary>The last page, which also describes the concept itself.</summary>
    public JsonElement Page { get; private set; }

    /// <summary>The place up to which it has been read; null once it has no more.</summary>
    public Utf8Text? Reach { get; private set; }

    /// <summary>After a failure it has no more children, so the merged page must be discarded.</summary>
    public bool HasFailed { get; private set; }

    public PeerAnswer? Refusal { get; private set; }

    /// <summary>A child's position in a scan: at its own claims, or else at those of its descendants, which sort after
    /// siblings such as a-b.</summary>
    public static Utf8Text PlaceOf(ConceptSummary child) =>
        child.HasOwn || child.Path.Span[^1] == (byte)'/' ? child.Path : Utf8Text.Of(child.Path + "/");

    public async Task ReadAsync(Utf8Text after, int limit)
    {
        (Page, var children, var hasMore) = await PageAsync(after, limit);
        Children.AddRange(children);
        Reach = hasMore ? PlaceOf(children[^1]) : default(Utf8Text?);
    }

    /// <summary>The child at exactly this place; null if there is none.</summary>
    public async Task<ConceptSummary?> FindAsync(Utf8Text place)
    {
        for (var after = JustBefore(place.ToString()); ;)
        {
            if (await PageAsync(after, 1) is not (_, [var child], _) || PlaceOf(child) > place)
            {
                return null;
            }

            if (PlaceOf(child) == place)
            {
                return child;
            }

            after = child.Path;
        }
    }

    private static Utf8Text JustBefore(string place)
    {
        const int beforeSurrogates = 0xD7FF;
        Rune.DecodeLastFromUtf16(place, out var last, out var length);
        var lower = new Rune(Rune.IsValid(last.Value - 1) ? last.Value - 1 : beforeSurrogates);
        return Utf8Text.Of($"{place[..^length]}{lower}\U0010FFFF");
    }

    private static ConceptSummary Read(JsonElement child) => new(
        Utf8Text.Of(child.GetProperty("path").GetString()!),
        child.GetProperty("hasClaims").GetBoolean(), child.GetProperty("hasChildren").GetBoolean(),
        new ClaimCount(child.GetProperty("claims").GetInt32(), child.TryGetProperty("moreClaims", out _)),
        (uint)(child.GetProperty("conflict").GetDecimal() * Ppm.One),
        child.TryGetProperty("verdict", out var verdict) ? Enum.Parse<Verdict>(verdict.GetString()!) : null,
        child.TryGetProperty("conflictIsPartial", out _));

    private async Task<(JsonElement Page, List<ConceptSummary> Children, bool HasMore)> PageAsync(Utf8Text after, int limit)
    {
        var answer = HasFailed ? Refusal : await ask(after, limit);
        if (answer is not { Status: StatusCodes.Status200OK })
        {
            (HasFailed, Refusal) = (true, answer);
            return (default, [], false);
        }

        var page = JsonDocument.Parse(answer.Body).RootElement;
        return (page, [.. page.GetProperty("children").EnumerateArray().Select(Read)], page.TryGetProperty("next", out _));
    }
}
