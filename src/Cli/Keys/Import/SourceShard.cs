using Trefoil.Cli.Input;
using Trefoil.Client;
using Trefoil.Primitives;

namespace Trefoil.Cli.Keys.Import;

/// <summary>One primary of the source: its link, the data it has sent, and the target's lag behind it.
/// <paramref name="slots"/> is null if the node is not in a cluster.</summary>
internal sealed class SourceShard(
    HostPort node, bool[]? slots, ClusterClientOptions login, ImportPlan plan, TimeProvider time) : IDisposable
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly SourceCalls _calls = new(node, login, time);
    private readonly Lock _gate = new();

    /// <summary>Sampled source offsets that are not applied yet, each with the time of its request.</summary>
    private readonly Queue<(long Offset, long At)> _samples = [];
    private SourceOrigin? _origin;
    private string? _ownSlots;
    private long _sampled;
    private long _levelAt = time.GetTimestamp();
    private long _writtenAt = time.GetTimestamp();
    private long _end = long.MaxValue;

    public bool[]? Slots => slots;

    public ReplicaLink Link { get; } = new(node, login, time);

    public Spool Stream { get; } = new(plan.SpoolDirectory);

    /// <summary>Null unless the source is followed.</summary>
    public ExpiryFilter? Expiries { get; } = plan is { Follows: true, IsDryRun: false } ? new() : null;

    /// <summary>The stream's database until its first SELECT. A replica does not resend the last SELECT.</summary>
    public int FirstDatabase { get; set; }

    /// <summary>The offset at which following ends.</summary>
    public long End { get => Volatile.Read(ref _end); set => Volatile.Write(ref _end, value); }

    /// <summary>The newest offset that the source is known to have.</summary>
    public long Head => Math.Max(Volatile.Read(ref _sampled), Link.Received);

    /// <summary>Time since the last write was read from the stream.</summary>
    public TimeSpan Idle => time.GetElapsedTime(Volatile.Read(ref _writtenAt));

    /// <summary>The target has all the source had this long ago. Grows while its offset is unknown.</summary>
    public TimeSpan Lag
    {
        get
        {
            lock (_gate)
            {
                while (_samples.TryPeek(out var oldest) && oldest.Offset <= Link.Applied)
                {
                    _levelAt = _samples.Dequeue().At;
                }

                return time.GetElapsedTime(_levelAt);
            }
        }
    }

    private string Silence => $"the source {node} does not answer";

    /// <summary>A node can hold keys of other slots, which no client sees.</summary>
    public bool Serves(ReadOnlySpan<byte> key) => slots?[HashSlot.Of(key)] != false;

    public SourceCalls Connect() => new(node, login, time);

    public void NoteWrite() => Volatile.Write(ref _writtenAt, time.GetTimestamp());

    public ImportStopped Moving() => new($"the slots of the source {node} are changing, by a migration or a failover. "
        + "Try again when they stay where they are.");

    /// <summary>Stops the import if the node's slots changed since the first call. False without a reply.</summary>
    public async Task<bool> CheckSlotsAsync(CancellationToken cancellation)
    {
        if (slots is null)
        {
            return true;
        }

        var nodes = await _calls.TryCallAsync(new("CLUSTER", "NODES"), cancellation);
        if (nodes is null or { IsError: true })
        {
            return _ownSlots is null
                ? throw new ImportStopped(SourceCalls.Explain(node, nodes?.Text ?? _calls.Failure)) : false;
        }

        var own = SourceCalls.OwnSlots(nodes);
        return own == (_ownSlots ??= RangesOf(slots)) ? true : throw Moving();
    }

    /// <summary>Asks for the offset of the newest write. Returns why that is unknown, or null.</summary>
    /// <remarks>One caller at a time.</remarks>
    public async Task<string?> SampleAsync(CancellationToken cancellation)
    {
        var askedAt = time.GetTimestamp();
        var info = await _calls.TryCallAsync(SourceCalls.Replication, cancellation);
        if (info is null || info.Text?.StartsWith("BUSY", StringComparison.Ordinal) == true)
        {
            return Silence;
        }

        _origin ??= new(Link, login, time);
        var (offset, doubt) = await _origin.FindAsync(info, cancellation);
        Volatile.Write(ref _sampled, offset);
        if (doubt is null)
        {
            lock (_gate)
            {
                _samples.Enqueue((offset, askedAt));
            }
        }

        return await CheckSlotsAsync(cancellation) ? doubt : Silence;
    }

    public void Dispose()
    {
        _calls.Dispose();
        _origin?.Dispose();
        Link.Dispose();
        Stream.Dispose();
    }

    /// <summary>Formats slots as CLUSTER NODES does.</summary>
    private static string RangesOf(bool[] slots)
    {
        var ranges = new List<string>();
        for (var first = Array.IndexOf(slots, true); first >= 0;)
        {
            var end = Array.IndexOf(slots, false, first) is >= 0 and var gap ? gap : slots.Length;
            ranges.Add(end - first == 1 ? $"{first}" : $"{first}-{end - 1}");
            first = Array.IndexOf(slots, true, end);
        }

        return string.Join(' ', ranges);
    }
}
