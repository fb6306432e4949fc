using Trefoil.Hosting;

namespace Trefoil.Toolkit;

/// <summary>A command replaces the page whose number it begins with. Snapshots copy a page on write.</summary>
/// <param name="pages">Allocated beforehand, so that the application's own memory is known.</param>
internal sealed class Pages(byte[][] pages) : IStreamingStateMachine
{
    public const int Bytes = 4096;

    private readonly byte[][] _captured = new byte[pages.Length][];
    private volatile int _capturedCount;
    private int _count;

    /// <summary>How many snapshots of all pages this process has written.</summary>
    public static int FullSnapshots { get; private set; }

    public byte[] Apply(ReadOnlySpan<byte> command)
    {
        var page = BitConverter.ToInt32(command);
        if (page < _capturedCount && pages[page] == _captured[page])
        {
            pages[page] = new byte[Bytes];
        }

        command.CopyTo(pages[page]);
        _count = Math.Max(_count, page + 1);
        return [];
    }

    public Action<Stream> CaptureSnapshot()
    {
        pages.CopyTo(_captured, 0);
        _capturedCount = _count;
        return stream =>
        {
            foreach (var page in _captured.AsSpan(0, _capturedCount))
            {
                stream.Write(page);
            }

            FullSnapshots += _capturedCount == pages.Length ? 1 : 0;
            _capturedCount = 0;
        };
    }

    public void Restore(Stream snapshot)
    {
        _count = (int)(snapshot.Length / Bytes);
        foreach (var page in pages.AsSpan(0, _count))
        {
            snapshot.ReadExactly(page);
        }
    }
}
