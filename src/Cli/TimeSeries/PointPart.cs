using System.Buffers;
using Trefoil.Cli.Assert;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries;

/// <summary>What a file asks of a node, in the order of the file.</summary>
internal abstract record FileStep;

/// <summary>A line of an export's DDL section.</summary>
internal sealed record FileStatement(long Line, string Text) : FileStep;

/// <summary>The points of one request in line protocol, and where each is in the file.</summary>
internal sealed record PointPart(string Database, string Policy, TimePrecision Precision) : FileStep
{
    /// <summary>Bytes of a part, about: some 10 000 points.</summary>
    public const int PartBytes = 1 << 20;

    private readonly ArrayBufferWriter<byte> _text = new();
    private readonly List<long> _lines = [];

    public ReadOnlyMemory<byte> Text => _text.WrittenMemory;

    public int Count { get; private set; }

    public bool IsFull => _text.WrittenCount >= PartBytes;

    /// <summary>The path and parameters of its request.</summary>
    public string Route => "/write" + AssertClient.Query(
    [
        ("db", Database),
        ("rp", Policy.Length > 0 ? Policy : null),
        ("precision", TimePrecisions.Names.Split(',', ' ').First(name => TimePrecisions.Find(name) == Precision)),
    ]);

    /// <summary>The file's line for a line of <see cref="Text"/>, both from 1.</summary>
    public long LineOf(int sent) => _lines[Math.Clamp(sent, 1, _lines.Count) - 1];

    /// <summary>Adds a point without its line end.</summary>
    public void Add(ReadOnlySpan<byte> point, long line)
    {
        _text.Write(point);
        _text.Write("\n"u8);
        Count++;
        for (var more = point.Count((byte)'\n'); more >= 0; more--)
        {
            _lines.Add(line);
        }
    }

    /// <summary>Empties it and keeps the buffers.</summary>
    public void Clear()
    {
        _text.ResetWrittenCount();
        _lines.Clear();
        Count = 0;
    }
}
