using System.Globalization;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Backup;
using Xunit;

namespace Trefoil.Cluster.Standby;

/// <summary>Numbered writes of keys, claims and points, with their times. It judges what a restore gives.</summary>
internal sealed partial class WriteLedger
{
    private readonly List<Write> _writes = [];

    /// <summary>The numbers of the writes that a cluster has.</summary>
    public static async Task<HashSet<int>> ReadAsync(Site site)
    {
        var keys = (await site.Keys.SendAsync("SMEMBERS", "written")).Items!.Select(item => item.Text);
        var claims = await site.InsistAsync("/v1/query?prefix=written&limit=1000");
        var points = await site.QueryAsync("SELECT v FROM written");
        var found = Name().Matches($"{string.Join(' ', keys)} {claims.Body} {points.Body}");
        return [.. found.Select(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture))];
    }

    public async Task WriteAsync(Site site)
    {
        await AddAsync(async name => Assert.Equal(1, (await site.Keys.SendAsync("SADD", "written", name)).Integer));
        await AddAsync(name => site.InsistAsync(
            "/v1/assertions",
            $$"""{"subject":"written/{{name}}","predicate":"is","object":{"Text":"b"},"confidence":0.9}"""));
        await AddAsync(name => site.InsistAsync("/write?db=d", $"written v=\"{name}\" {_writes.Count}"));
    }

    /// <summary>What a promoted cluster lacks is lost from some moment of its promotion on.</summary>
    public void Promoted(HashSet<int> kept, long beganMs)
    {
        foreach (var (number, write) in _writes.Index().Where(each => !kept.Contains(each.Index)).ToList())
        {
            _writes[number] = write with { Lost = write.Lost ?? (beganMs, WriteHistory.NowMs) };
        }
    }

    /// <summary>A restore has all that was acknowledged by its recovery point, and nothing after its end.</summary>
    public void Judge(HashSet<int> restored, long pointMs, long endMs)
    {
        foreach (var (number, write) in _writes.Index())
        {
            var isNeeded = write.AcknowledgedMs < pointMs && !(write.Lost?.FromMs <= endMs);
            var isAllowed = write.BeganMs <= endMs && !(write.Lost?.ToMs < pointMs);
            Assert.True(
                restored.Contains(number) ? isAllowed : !isNeeded,
                $"Write {number} is wrong in a restore of {pointMs} to {endMs}: {write}");
        }
    }

    [GeneratedRegex("write-([0-9]+)")]
    private static partial Regex Name();

    private async Task AddAsync(Func<string, Task> write)
    {
        var beganMs = WriteHistory.NowMs;
        await write($"write-{_writes.Count}");
        _writes.Add(new(beganMs, WriteHistory.NowMs));
    }

    private sealed record Write(long BeganMs, long AcknowledgedMs, (long FromMs, long ToMs)? Lost = null);
}
