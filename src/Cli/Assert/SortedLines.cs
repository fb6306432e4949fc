using System.Text;
using Trefoil.Cli.Input;

namespace Trefoil.Cli.Assert;

/// <summary>Sorts more lines than fit in memory, by merging sorted runs from a temporary file. It is read
/// once.</summary>
/// <remarks>Calls throw an <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/> if the file cannot
/// be used.</remarks>
internal sealed class SortedLines(string directory, int runChars = 4 << 20) : IDisposable
{
    /// <summary>How much of each run is in memory during the merge.</summary>
    private const int ChunkBytes = 8 << 10;

    private readonly List<string> _lines = [];
    private readonly List<(long Start, long End)> _runs = [];
    private FileStream? _file;
    private long _chars;

    public void Add(string line)
    {
        _lines.Add(line);
        _chars += line.Length;
        if (_chars >= runChars)
        {
            Spill();
        }
    }

    /// <summary>All lines, in ordinal order.</summary>
    public IEnumerable<string> Read()
    {
        _lines.Sort(StringComparer.Ordinal);
        var heads = new PriorityQueue<IEnumerator<string>, string>(StringComparer.Ordinal);
        foreach (var run in _runs.Select(ReadRun).Append(_lines))
        {
            Advance(run.GetEnumerator());
        }

        while (heads.TryDequeue(out var run, out var line))
        {
            yield return line;
            Advance(run);
        }

        void Advance(IEnumerator<string> run)
        {
            if (run.MoveNext())
            {
                heads.Enqueue(run, run.Current);
            }
        }
    }

    public void Dispose() => _file?.Dispose();

    private void Spill()
    {
        _file ??= Spool.CreateFile(directory);
        _lines.Sort(StringComparer.Ordinal);
        var start = _file.Position;
        using (var writer = new StreamWriter(_file, bufferSize: 64 << 10, leaveOpen: true) { NewLine = "\n" })
        {
            _lines.ForEach(writer.WriteLine);
        }

        _runs.Add((start, _file.Position));
        _lines.Clear();
        _chars = 0;
    }

    private IEnumerable<string> ReadRun((long Start, long End) run)
    {
        for (var at = run.Start; at < run.End;)
        {
            var chunk = ReadChunk(at, run.End, ChunkBytes);
            at += chunk.Length + 1;
            foreach (var line in Encoding.UTF8.GetString(chunk).Split('\n'))
            {
                yield return line;
            }
        }
    }

    /// <summary>One or more whole lines, without the end of the last.</summary>
    private ReadOnlySpan<byte> ReadChunk(long start, long end, int size)
    {
        var bytes = new byte[Math.Min(size, end - start)].AsSpan();
        _file!.Position = start;
        _file.ReadExactly(bytes);
        return bytes.LastIndexOf((byte)'\n') is >= 0 and var last ? bytes[..last] : ReadChunk(start, end, 4 * size);
    }
}
