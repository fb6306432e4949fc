using System.Globalization;

namespace Trefoil.Cluster.Everything;

/// <summary>Samples what processes and directories use, to show that it stops growing when the live data does.</summary>
internal sealed class ResourceWatch
{
    /// <summary>Snapshots, flushes and collections come in cycles, so peaks are compared, and with some room.</summary>
    private const double AllowedGrowth = 1.25;

    private readonly List<Gauge> _gauges = [];

    /// <summary>The private memory of a process, in MiB.</summary>
    public static long MemoryOf(int pid) => StatusOf(pid, "RssAnon:") >> 10;

    public void Process(string name, int pid)
    {
        _gauges.Add(new($"{name}, memory in MiB", () => MemoryOf(pid), Slack: 16));
        _gauges.Add(new($"{name}, descriptors", () => DescriptorsOf(pid), Slack: 8));
        _gauges.Add(new($"{name}, threads", () => StatusOf(pid, "Threads:"), Slack: 4, () => ThreadNamesOf(pid)));
    }

    public void Folder(string name, string path) =>
        _gauges.Add(new($"{name}, disk in MiB", () => SizeOf(path) >> 20, Slack: 16));

    public void Sample() => _gauges.ForEach(gauge => gauge.Sample());

    /// <summary>The gauges whose peak in the last quarter is well above that of the first half.</summary>
    public IEnumerable<string> Growing() =>
        from gauge in _gauges
        let peaks = gauge.Peaks
        where peaks[^1] > (AllowedGrowth * Math.Max(peaks[0], peaks[1])) + gauge.Slack
        select $"{gauge} keeps growing. {gauge.Highest}";

    public override string ToString() => $"Peaks in each quarter:\n{string.Join('\n', _gauges)}";

    private static long DescriptorsOf(int pid) => Directory.GetFileSystemEntries($"/proc/{pid}/fd").Length;

    /// <summary>The names that several threads have, with their counts.</summary>
    private static string ThreadNamesOf(int pid) => string.Join(
        ", ",
        from thread in Directory.GetDirectories($"/proc/{pid}/task").CountBy(NameOf)
        where thread.Value > 1
        orderby thread.Value descending
        select $"{thread.Value} {thread.Key}");

    private static string NameOf(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/comm").Trim();
        }
        catch (IOException)
        {
            return "ended";
        }
    }

    private static long StatusOf(int pid, string name)
    {
        var line = File.ReadLines($"/proc/{pid}/status").First(each => each.StartsWith(name, StringComparison.Ordinal));
        return long.Parse(line[name.Length..].Trim().Split(' ')[0], CultureInfo.InvariantCulture);
    }

    /// <summary>A file that is deleted meanwhile counts as empty.</summary>
    private static long SizeOf(string path) => new DirectoryInfo(path).EnumerateFiles("*", SearchOption.AllDirectories)
        .Sum(file => file.Exists ? file.Length : 0);

    private sealed record Gauge(string Name, Func<long> Read, long Slack, Func<string>? Describe = null)
    {
        private readonly List<long> _samples = [];

        /// <summary>When the highest sample was taken, and what it consisted of.</summary>
        public string Highest { get; private set; } = "";

        public long[] Peaks =>
        [
            .. _samples.Index().GroupBy(each => 4 * each.Index / _samples.Count)
                .Select(quarter => quarter.Max(each => each.Item)),
        ];

        public void Sample()
        {
            var value = Read();
            if (_samples.TrueForAll(earlier => earlier < value))
            {
                Highest = $"The peak was at {TimeProvider.System.GetUtcNow():HH:mm:ss}. {Describe?.Invoke()}";
            }

            _samples.Add(value);
        }

        public override string ToString() => $"{Name}: {string.Join(", ", Peaks)}";
    }
}
