using System.Text.Json;
using Trefoil.Assertions.Service;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Browsing;

/// <summary>One page of the cluster's keys. It may be empty and still have a next cursor.</summary>
internal sealed class KeyListing(CallerKeys keys, Topology topology, TimeProvider time)
{
    /// <summary>Keys that one SCAN examines.</summary>
    public const int Step = 1000;

    public const int MaxSteps = 100;

    private static readonly TimeSpan MaxTime = TimeSpan.FromSeconds(1);

    private readonly List<(KeySummary Summary, ScanCursor From)> _found = [];
    private (int First, int Last, string Reason)? _unavailable;
    private ScanCursor _next;

    /// <summary>Stops at the end of the slot in which it reaches <paramref name="limit"/>, or of its SCAN.</summary>
    public async Task FillAsync(ScanCursor from, byte[] pattern, int limit)
    {
        keys.Require("scan");
        (_next, var began) = (from, time.GetTimestamp());
        try
        {
            for (var step = 0;
                step < MaxSteps && !_next.IsEnd && _found.Count < limit && time.GetElapsedTime(began) < MaxTime;
                step++)
            {
                await StepAsync(pattern, limit - _found.Count);
            }
        }
        catch (KeyProblem problem) when (problem.Code == ProblemCodes.KeysUnavailable)
        {
            var (first, last) = keys.IsStandalone ? (0, HashSlot.Count - 1) : (_next.Slot, _next.Slot);
            while (last + 1 < HashSlot.Count && topology.OwnerPositionOf(last + 1) == topology.OwnerPositionOf(first))
            {
                last++;
            }

            (_unavailable, _next) = ((first, last, problem.Message), ScanCursor.At(last + 1));
        }
    }

    public void Write(Utf8JsonWriter json)
    {
        json.WriteStartArray("keys");
        foreach (var (summary, from) in _found)
        {
            json.WriteStartObject();
            KeyJson.Write(json, summary);
            if (summary.Key.Length > KeyJson.MaxKeyBytes)
            {
                json.WriteString("ref", KeyReference.Write(keys, summary.Key.Span, from));
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteNumber("databases", keys.IsStandalone ? StandaloneRules.Databases : 1);
        if (_unavailable is var (first, last, reason))
        {
            json.WriteStartObject("unavailable");
            json.WriteNumber("firstSlot", first);
            json.WriteNumber("lastSlot", last);
            json.WriteString("reason", reason);
            json.WriteEndObject();
        }

        if (!_next.IsEnd)
        {
            json.WriteString("next", $"{_next.Value}");
        }
    }

    private async Task StepAsync(byte[] pattern, int room)
    {
        var (names, next) = await keys.ScanAsync(_next, pattern, Step);
        for (var count = Step; keys.IsStandalone && names.Count > room && count > room;)
        {
            // There is no cursor for the middle of a reply, so the step is repeated with a smaller count.
            count = Math.Max(room, Math.Min(count / 2, count * room / names.Count));
            (names, next) = await keys.ScanAsync(_next, pattern, count);
        }

        if (!keys.IsStandalone && names.Count > room && HashSlot.Of(names[room - 1].Span) is var last
            && names.RemoveAll(name => HashSlot.Of(name.Span) > last) > 0)
        {
            next = ScanCursor.At(last + 1);
        }

        var summaries = await Task.WhenAll(names.Select(keys.DescribeAsync));
        _found.AddRange(summaries.OfType<KeySummary>().Select(summary => (summary, _next)));
        _next = next;
    }
}
