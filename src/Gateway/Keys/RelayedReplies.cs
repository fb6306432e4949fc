using System.Net.Sockets;
using System.Threading.Channels;
using Trefoil.KeyValue.Output;
using Trefoil.KeyValue.Relay;
using Trefoil.Security;

namespace Trefoil.Gateway.Keys;

/// <summary>Sends the replies of a client's links to it, in order. Thread-safe.</summary>
internal sealed class RelayedReplies : IRelayedClient, IOutputClient
{
    /// <summary>Writes in a row, after which a busy client lets the thread serve other sockets.</summary>
    private const int MaxRounds = 64;

    private readonly SecureSocket _client;
    private readonly OutputBudget _budget;
    private readonly OutputAccount _account;
    private readonly Action _evict;
    private readonly Lock _lock = new();
    private readonly Channel<byte[]> _replies =
        Channel.CreateUnbounded<byte[]>(new() { SingleReader = true, AllowSynchronousContinuations = true });

    private RelayLink? _link;
    private long _pending;

    public RelayedReplies(SecureSocket client, ClientOutput all, Action evict)
    {
        (_client, _budget, _evict) = (client, all.Budget, evict);
        _account = all.Open(this);
    }

    public long Pending => Interlocked.Read(ref _pending);

    public bool LacksRoom => _account.LacksRoom;

    public void Post(byte[] replies)
    {
        Interlocked.Add(ref _pending, replies.Length);
        _replies.Writer.TryWrite(replies);
        if (Pending > OutputAccount.FreeBytes)
        {
            Count(sent: 0);
            _budget.Enforce();
        }
    }

    public void Evict()
    {
        CloseAccount();
        _evict();
    }

    public void CloseAccount() => _account.Close();

    /// <summary>Makes the next link, which hears of every byte that is sent after it has read <see cref="Pending"/>.</summary>
    public RelayLink Attach(Func<RelayLink> make)
    {
        lock (_lock)
        {
            return _link = make();
        }
    }

    /// <summary>No more replies will come.</summary>
    public void End() => _replies.Writer.TryComplete();

    /// <summary>Ends once everything is sent, or after calling <paramref name="failed"/>.</summary>
    public async Task RunAsync(Action failed)
    {
        try
        {
            for (var round = 1; await _replies.Reader.WaitToReadAsync(); round++)
            {
                if (_replies.Reader.TryRead(out var bytes))
                {
                    for (var sent = 0; sent < bytes.Length;)
                    {
                        sent += await _client.SendAsync(bytes.AsMemory(sent));
                    }

                    _account.Progressed();
                    Count(bytes.Length)?.Sent(bytes.Length);
                }

                if (round % MaxRounds == 0)
                {
                    await Task.Yield();
                }
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            failed();
        }
    }

    private RelayLink? Count(int sent)
    {
        lock (_lock)
        {
            _account.Report(Interlocked.Add(ref _pending, -sent), wasAdmitted: true);
            return _link;
        }
    }
}
