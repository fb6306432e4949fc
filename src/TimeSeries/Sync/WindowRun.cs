namespace Trefoil.TimeSeries.Sync;

/// <summary>Neighbouring windows that differ, and that cost less to send than to look into one by one.</summary>
internal sealed class WindowRun
{
    /// <summary>So many compressed values cost about as much as the calls that would look into their window.</summary>
    private const int FewValues = 4096;

    /// <summary>Among many that differ, a modest window is sent if one value in <see cref="MissingShare"/> is missing.
    /// Each look into it would decode groups that span several windows.</summary>
    private const int ManyWindows = 16, ModestValues = 1 << 17, MissingShare = 16;

    /// <summary>A run that is broken off in its second half leaves its larger windows to be looked into.</summary>
    private const int MaxLargeWindows = 1024;

    private long _here;
    private int _large;

    /// <summary>As they are on the side that has them.</summary>
    public List<PartDigest> Windows { get; } = [];

    /// <summary>How many they hold there.</summary>
    public long Values { get; private set; }

    public long FirstNs => Windows[0].Key;

    public long LastNs => Windows[^1].Key + (1L << ShardWindows.WindowBits) - 1;

    public bool IsFull => _large == MaxLargeWindows;

    /// <summary>At least half is missing, so all is sent. Otherwise only the series that differ are.</summary>
    public bool IsMostlyMissing => _here <= Values / 2;

    /// <summary>Whether a window belongs in a run, by its numbers of values on the two sides.</summary>
    public static bool Takes(long there, long here) => there <= FewValues || here <= there / 2 || there <= here / 2;

    /// <summary>The same where so many windows of the shard differ, as after a node has lagged behind a backfill.</summary>
    public static bool TakesAmong(int differing, long there, long here) => Takes(there, here)
        || (differing >= ManyWindows && there <= ModestValues && MissingShare * Math.Abs(there - here) >= there);

    public void Add(PartDigest there, long here)
    {
        Windows.Add(there);
        Values += there.Count;
        _here += Math.Min(here, there.Count);
        _large += there.Count > FewValues ? 1 : 0;
    }
}
