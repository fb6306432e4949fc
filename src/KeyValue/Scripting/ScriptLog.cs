namespace Trefoil.KeyValue.Scripting;

/// <summary>Where <c>redis.log</c> writes. A script in a loop cannot flood the node's log.</summary>
internal sealed class ScriptLog(TimeProvider time)
{
    public const int MaxLineBytes = 1024;
    public const int Notice = 2;
    public const int Warning = 3;

    private const int MaxLinesPerSecond = 100;

    private long _second;
    private int _lines;

    /// <summary>Takes a level from 0 (debug) to 3 (warning), and a line without control characters.</summary>
    public Action<int, string> Sink { get; set; } = (_, _) => { };

    public void Write(int level, string text)
    {
        // Lines below the default level have a budget of their own, so that they displace no warning.
        var second = time.GetTimestamp() / time.TimestampFrequency;
        (_lines, _second) = (second == _second ? _lines : 0, second);
        if (_lines < (level < Notice ? MaxLinesPerSecond / 2 : MaxLinesPerSecond))
        {
            _lines++;
            Sink(level, string.Concat(text.Select(letter => char.IsControl(letter) ? ' ' : letter)));
        }
    }
}
