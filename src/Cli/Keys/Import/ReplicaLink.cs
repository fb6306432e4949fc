using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Input;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys.Import;

/// <summary>A replication connection to one source node. Writes its snapshot and stream to disk.</summary>
/// <remarks>It never waits for the target, so a slow load neither times the link out nor fills the source's
/// buffer.</remarks>
internal sealed class ReplicaLink(HostPort node, ClusterClientOptions login, TimeProvider time) : IDisposable
{
    private const int MarkBytes = 40;

    /// <summary>Redis' repl-timeout. A source sends a ping every 10 s, and a newline a second while it saves.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan AckEvery = TimeSpan.FromMilliseconds(100);

    private readonly byte[] _buffer = new byte[256 << 10];
    private RespSocket? _socket;
    private int _start;
    private int _end;
    private string _failure = RespSocket.Closed;
    private string _firstId = "";
    private volatile string _id = "";
    private long _received;
    private long _applied;
    private long _snapshotBytes;

    public HostPort Node => node;

    public long SnapshotBytes => Volatile.Read(ref _snapshotBytes);

    /// <summary>The source's offset up to which its stream is on disk.</summary>
    public long Received => Volatile.Read(ref _received);

    /// <summary>The offset up to which the target has the writes. It is acknowledged to the source.</summary>
    public long Applied { get => Volatile.Read(ref _applied); set => Volatile.Write(ref _applied, value); }

    /// <summary>The offset in the node's INFO. The import stops unless it is of this link's history.</summary>
    public long OffsetOf(RespReply info) => info.IsError
        ? throw new ImportStopped(SourceCalls.Explain(node, info.Text!))
        : TryOffsetOf(info) ?? throw Discontinued();

    /// <summary>The offset in any server's INFO; null unless it belongs to the history of this link.</summary>
    public long? TryOffsetOf(RespReply info)
    {
        string[] ids = [info.Field("master_replid"), info.Field("master_replid2")];
        var isShared = ids.Contains(_id) || ids.Contains(_firstId);
        return isShared && TryNumber(info.Field("master_repl_offset"), out var offset) ? offset : null;
    }

    /// <summary>Requests a full sync and writes the snapshot to <paramref name="file"/>.</summary>
    public async Task ReceiveSnapshotAsync(FileStream file, bool follows, CancellationToken cancellation)
    {
        var answer = await OpenAsync(new("PSYNC", "?", "-1"), cancellation);
        if (answer?.Split(' ') is ["+FULLRESYNC", var id, var offset] && TryNumber(offset, out _received))
        {
            (_id, _firstId, Applied) = (id, id, _received);
            answer = await ReadLineAsync(cancellation);
        }
        else if (!follows && answer?.StartsWith("-ERR", StringComparison.Ordinal) == true)
        {
            answer = await OpenAsync(new("SYNC"), cancellation);
        }

        var isWhole = answer switch
        {
            ['$', 'E', 'O', 'F', ':', .. { Length: MarkBytes } mark] =>
                await CopyUntilAsync(Encoding.Latin1.GetBytes(mark), file, cancellation),
            ['$', .. var digits] when TryNumber(digits, out var length) => await CopyAsync(length, file, cancellation),
            null => false,
            _ => throw new ImportStopped(answer.StartsWith("-NOPERM", StringComparison.Ordinal)
                ? SourceCalls.Explain(node, answer[1..])
                : CliFailure.Failed($"the source {node} does not take a replica: {Screen.Safe(answer[1..])}. "
                    + "If it is a hosted service, import an RDB file from its backups.")),
        };
        if (!isWhole)
        {
            throw new ImportStopped(CliFailure.Unreachable(
                $"the source {node} did not send its whole snapshot: {_failure}. Its log may say why."));
        }
    }

    /// <summary>Spools the replication stream until cancelled, resuming after a lost connection.</summary>
    public async Task TailAsync(Spool spool, ImportReport report, CancellationToken cancellation)
    {
        while (true)
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var acks = AcknowledgeAsync(_socket!, linked.Token);
            try
            {
                do
                {
                    spool.Write(_buffer.AsSpan(_start.._end));
                    Interlocked.Add(ref _received, _end - _start);
                    _start = _end;
                }
                while (await FillAsync(cancellation));
            }
            finally
            {
                await linked.CancelAsync();
                await acks.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            report.Tell($"the link to {node} was lost: {_failure}");
            await ResumeAsync(cancellation);
            report.Tell($"the link to {node} continues where it ended");
        }
    }

    public void Dispose() => _socket?.Dispose();

    private static bool TryNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    private ImportStopped Discontinued() => new($"the source {node} cannot continue its stream of writes: it has "
        + "restarted, or its repl-backlog-size is too small for the time without a link.");

    private async Task ResumeAsync(CancellationToken cancellation)
    {
        for (var start = time.GetTimestamp(); time.GetElapsedTime(start) < Timeouts.Progress;)
        {
            var answer = (await OpenAsync(new("PSYNC", _id, Say.Number(Received + 1)), cancellation))?.Split(' ');
            if (answer is ["+CONTINUE", ..])
            {
                _id = answer.ElementAtOrDefault(1) ?? _id;
                return;
            }

            _failure = answer is ["+FULLRESYNC", ..] ? throw Discontinued() : answer is null ? _failure
                : string.Join(' ', answer);
            await Task.Delay(5 * AckEvery, time, cancellation);
        }

        throw new ImportStopped(SourceCalls.Explain(node, _failure));
    }

    /// <summary>Connects as a replica. Returns the first line of the reply to the sync command, or null.</summary>
    private async Task<string?> OpenAsync(RespCommand sync, CancellationToken cancellation)
    {
        _socket?.Dispose();
        (_start, _end) = (0, 0);
        (_socket, _failure) = await SourceCalls.DialAsync(node, login, time, cancellation);

        // Valkey 9 sends its RDB version only to a replica that announces one as new. Others reject the option.
        RespCommand[] commands =
            [new("REPLCONF", "capa", "eof", "capa", "psync2"), new("REPLCONF", "version", "9.1.0"), sync];
        string? answer = null;
        foreach (var command in commands)
        {
            answer = _socket is not null && await _socket.SendAsync(command, Timeouts.Reply, cancellation)
                ? await ReadLineAsync(cancellation)
                : null;
        }

        return answer;
    }

    private async Task AcknowledgeAsync(RespSocket socket, CancellationToken cancellation)
    {
        while (await socket.SendAsync(new RespCommand("REPLCONF", "ACK", Say.Number(Applied)), Silence, cancellation))
        {
            await Task.Delay(AckEvery, time, cancellation);
        }
    }

    /// <summary>The next line that is not empty; null if the connection ends first.</summary>
    private async Task<string?> ReadLineAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var length = _buffer.AsSpan(_start.._end).IndexOf((byte)'\n');
            if (length < 0 && (_end - _start > RespLimits.MaxLine || !await FillAsync(cancellation)))
            {
                return null;
            }

            var line = Encoding.Latin1.GetString(_buffer, _start, length + 1).TrimEnd();
            _start += length + 1;
            if (line.Length > 0)
            {
                return line;
            }
        }
    }

    private async Task<bool> CopyAsync(long length, FileStream file, CancellationToken cancellation)
    {
        do
        {
            Take((int)Math.Min(length - _snapshotBytes, _end - _start), file);
        }
        while (_snapshotBytes < length && await FillAsync(cancellation));

        return _snapshotBytes == length;
    }

    private async Task<bool> CopyUntilAsync(byte[] mark, FileStream file, CancellationToken cancellation)
    {
        do
        {
            var at = _buffer.AsSpan(_start.._end).IndexOf(mark);
            Take(at >= 0 ? at : Math.Max(0, _end - _start - MarkBytes), file);
            if (at >= 0)
            {
                _start += MarkBytes;
                return true;
            }
        }
        while (await FillAsync(cancellation));

        return false;
    }

    private void Take(int count, FileStream file)
    {
        file.Write(_buffer, _start, count);
        _start += count;
        Interlocked.Add(ref _snapshotBytes, count);
    }

    /// <summary>Appends input after the unread bytes; false if the connection has ended.</summary>
    private async Task<bool> FillAsync(CancellationToken cancellation)
    {
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        using var deadline = new CancellationTokenSource(Silence, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            var count = await _socket!.ReadAsync(_buffer.AsMemory(_end), either.Token);
            (_end, _failure) = (_end + count, RespSocket.Closed);
            return count > 0;
        }
        catch (Exception error) when (error is SocketException or IOException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            _failure = error is OperationCanceledException ? $"nothing came for {Silence.TotalSeconds:0} s"
                : error.Message;
            return false;
        }
    }
}
