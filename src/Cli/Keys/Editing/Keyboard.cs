using System.Threading.Channels;
using Spectre.Console;

namespace Trefoil.Cli.Keys.Editing;

/// <summary>The terminal's keys. Ctrl-C is one of them, so that it can stop a command and leave the process running.</summary>
internal sealed class Keyboard : IDisposable
{
    private static readonly ConsoleKeyInfo CtrlC = new('\x03', ConsoleKey.C, shift: false, alt: false, control: true);

    private readonly Channel<ConsoleKeyInfo> _keys = Channel.CreateUnbounded<ConsoleKeyInfo>();
    private readonly Queue<ConsoleKeyInfo> _typedAhead = new();

    public Keyboard()
    {
        if (OperatingSystem.IsWindows())
        {
            _ = AnsiConsole.Profile; // Detecting the console turns on its escape sequences.
        }

        Console.TreatControlCAsInput = true;
        new Thread(Read) { IsBackground = true, Name = "keyboard" }.Start();
    }

    /// <summary>True while pasted text is still being taken.</summary>
    public bool HasMore => _typedAhead.Count > 0 || _keys.Reader.TryPeek(out _);

    public async Task<ConsoleKeyInfo> NextAsync(CancellationToken cancellation) =>
        _typedAhead.TryDequeue(out var key) ? key : await ReadAsync(cancellation);

    /// <summary>Runs <paramref name="work"/> with a token that Ctrl-C cancels. Other keys are kept for the next line.</summary>
    public async Task<T> UntilCtrlCAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var watching = WatchAsync(stop);
        try
        {
            return await work(stop.Token);
        }
        finally
        {
            await stop.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => Console.TreatControlCAsInput = false;

    private async Task WatchAsync(CancellationTokenSource stop)
    {
        while (await ReadAsync(stop.Token) is var key && key.KeyChar != CtrlC.KeyChar)
        {
            _typedAhead.Enqueue(key);
        }

        _typedAhead.Clear();
        await stop.CancelAsync();
    }

    private async Task<ConsoleKeyInfo> ReadAsync(CancellationToken cancellation) =>
        await _keys.Reader.WaitToReadAsync(cancellation) && _keys.Reader.TryRead(out var key)
            ? key
            : throw new IOException("the terminal is gone.");

    private void Read()
    {
        try
        {
            while (_keys.Writer.TryWrite(Console.ReadKey(intercept: true)))
            {
            }
        }
        catch (Exception error) when (error is IOException or InvalidOperationException)
        {
            _keys.Writer.Complete();
        }
    }
}
