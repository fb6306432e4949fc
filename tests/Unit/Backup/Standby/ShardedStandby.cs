using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Sharding;
using Trefoil.Unit.Backup.Keys;
using Xunit;

namespace Trefoil.Unit.Backup.Standby;

/// <summary>A standby that began with the backup of one step of a sharded source.</summary>
internal sealed class ShardedStandby(ShardedHistory source, SourceStep first) : IKeyArchive, IDisposable
{
    /// <summary>For each hash tag: the earliest step that its keys can be of.</summary>
    private readonly Dictionary<string, int> _reached = [];

    public LoneKeys Keys { get; } = new(standalone: true);

    public ShardedFollower Follower { get; private set; } = null!;

    /// <summary>What followers have read again: segments, and -1 for the backup.</summary>
    public List<long> Reread { get; } = [];

    public string[] Lines => ShardedHistory.LinesOf(Keys.Node);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async Task CopyAsync()
    {
        Keys.Role = ClusterRole.Initial.Become(RoleKind.Copying, new(1, 2));
        await new KeyFollower(Keys.Link, TimeProvider.System).CopyAsync(first.Backup!, Cancellation);
        Keys.Role = Keys.Role.Become(RoleKind.Standby, Keys.Role.Peer) with
        {
            KeysFrom = await KeyFollower.PositionOfAsync(first.Backup!, Cancellation),
        };
        ReplaceFollower();
    }

    public void ReplaceFollower() => Follower = new(new(Keys.Link, TimeProvider.System), this);

    /// <summary>Afterwards each slot must be as at one step, no earlier than before or than the follower says.</summary>
    public async Task ApplyAsync(KeySegment segment)
    {
        await Follower.ApplyAsync([segment], Cancellation);
        var least = Math.Max(source.Steps.IndexOf(first), source.Steps.FindLastIndex(step => step.Ms <= Follower.ThroughMs));
        var lines = Lines;
        foreach (var tag in "abcdef".Select(letter => $"{{{letter}}}"))
        {
            var shown = Of(tag, lines);
            var from = Math.Max(least, _reached.GetValueOrDefault(tag));
            _reached[tag] = source.Steps.FindIndex(from, step => Of(tag, step.Keys) == shown);
            Assert.True(_reached[tag] >= 0, $"After segment {segment.Sequence}, no step from {from} on has:\n{shown}");
        }
    }

    public Task<(IRestoreSource Backup, long FirstSegment)> StartAsync(CancellationToken cancellation)
    {
        Reread.Add(-1);
        return Task.FromResult(((IRestoreSource)first.Backup!, 0L));
    }

    public Task<KeySegment> ReadAsync(long sequence, CancellationToken cancellation)
    {
        Reread.Add(sequence);
        return Task.FromResult(source.Segments[(int)sequence]);
    }

    public void Dispose() => Keys.Dispose();

    private static string Of(string tag, string[] lines) =>
        string.Join('\n', lines.Where(line => line.StartsWith(tag, StringComparison.Ordinal)));
}
