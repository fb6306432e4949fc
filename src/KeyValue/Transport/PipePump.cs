using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Dispatch;
using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Transport;

/// <summary>Carries one connection's bytes between Kestrel's pipes and its <see cref="CommandLoop"/>.</summary>
internal sealed class PipePump(
    KeyValueServer server, ConnectionContext connection, CommandLoop commands, QueryBuffer query, MailBell bell)
{
    /// <summary>The pipe copies whatever it is given, and tells of progress only when all of it has left.</summary>
    private const int ChunkBytes = 64 * 1024;

    private readonly Connection _client = commands.Client;
    private readonly PipeReader _input = connection.Transport.Input;
    private bool _inputEnded;
    private bool _hasNewInput;

    /// <summary>Returns when the connection is to be closed.</summary>
    public async Task RunAsync()
    {
        while (query.Run(commands) is var state)
        {
            if (state == LoopState.Abort)
            {
                throw new ConnectionAbortedException();
            }

            _hasNewInput = false;
            await SendAsync();
            if (state == LoopState.Deferred)
            {
                await WorkAsync();
                commands.Resume();
                await SendAsync();
            }

            var needsInput = state == LoopState.Hungry && !_hasNewInput && !_client.IsBehind;
            if (state == LoopState.Closing || _client.CloseAfterReply
                || (needsInput && _inputEnded && !commands.Route.OutlivesInput()))
            {
                return;
            }

            if (needsInput && !_inputEnded)
            {
                Take(await _input.ReadAsync());
            }
        }
    }

    private void Take(ReadResult read)
    {
        server.Statistics.InputBytes += read.Buffer.Length;
        _client.InputBytes += read.Buffer.Length;
        query.Append(read.Buffer, commands.Needed);
        query.Report(_client);
        _input.AdvanceTo(read.Buffer.End);
        (_inputEnded, _hasNewInput) = (read.IsCompleted, true);
    }

    /// <summary>Waits for the deferred command, and sends messages meanwhile.</summary>
    private async Task WorkAsync()
    {
        if (connection.ConnectionClosed.IsCancellationRequested)
        {
            _client.Blocked?.Abandon();
        }

        var work = commands.Work.AsTask();
        while (!work.IsCompleted)
        {
            bell.Reset();
            while (!work.IsCompleted && _client.TakeSomeMail())
            {
                await SendAsync();
            }

            // A blocked client's EOF arrives only after all the data that it has sent.
            var news = Task.WhenAny(work, bell.Rung);
            await (_client.Blocked is null ? news : ReadAheadAsync(news));
        }

        await work;
        await Task.Yield(); // Whoever completed it has other things to do than to run this _client's next commands.
    }

    private async ValueTask SendAsync()
    {
        if (_client.Output.Length == 0)
        {
            return;
        }

        server.Member.CommitLog();
        if (_client.Sendable() != _client.Output.Length)
        {
            await HoldAsync();
        }

        while (_client.Output.Length > 0)
        {
            await SendChunkAsync();
        }
    }

    private async ValueTask SendChunkAsync()
    {
        if (_client.IsClosing)
        {
            throw new ConnectionAbortedException();
        }

        var pending = _client.Output.WrittenMemory[..Math.Min(_client.Output.Length, ChunkBytes)];
        server.Statistics.OutputBytes += pending.Length;
        var sending = connection.Transport.Output.WriteAsync(pending);
        if (sending.IsCompletedSuccessfully)
        {
            await sending;
        }
        else
        {
            await ReadAheadAsync(sending.AsTask());
        }

        _client.Sent(pending.Length);
    }

    /// <summary>Buffers input during the wait, as a client that does not read may be stuck in a write.</summary>
    private async Task ReadAheadAsync(Task waiting)
    {
        while (!waiting.IsCompleted && !_inputEnded)
        {
            var reading = _input.ReadAsync().AsTask();
            if (await Task.WhenAny(waiting, reading) == waiting)
            {
                _input.CancelPendingRead();
            }

            Take(await reading);
            if (!commands.MayHold(query.Length))
            {
                throw new ConnectionAbortedException();
            }
        }

        await waiting;
    }

    /// <summary>Waits until all output may be sent.</summary>
    /// <exception cref="ConnectionAbortedException">The output can never be sent.</exception>
    private async ValueTask HoldAsync()
    {
        while (true)
        {
            // Get the tasks before checking, so that any change in between completes one of them.
            var (released, changed) = (server.Store.Log?.NextRelease ?? Task.CompletedTask, server.Gate.Changed);
            server.Member.CommitLog();
            var sendable = _client.Sendable();
            if (sendable == Connection.Deposed)
            {
                throw new ConnectionAbortedException();
            }

            if (sendable == _client.Output.Length)
            {
                return;
            }

            server.Gate.RequestConfirmation();
            await (server.Store.Log is null ? changed : Task.WhenAny(released, changed));
        }
    }
}
