using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Connections;

/// <summary>Out-of-band messages: pub/sub, MONITOR output and notices of moved slots.</summary>
public sealed partial class Connection
{
    /// <summary>Pending bytes allowed without an output limit, so a stalled monitor cannot fill memory.</summary>
    private const long MaxUnlimited = 256L << 20;

    private readonly Inbox _inbox = new();
    private IBlockedCommand? _blocked;
    private bool _isCut;

    /// <summary>Null before the first subscription. Guarded by the lock of <c>PubSubHub</c>.</summary>
    internal Subscriptions? Subscriptions { get; set; }

    /// <summary>The message sources that its subscriptions receive (TREFOIL.EVENTS).</summary>
    internal MessageSources Hears { get; set; } = MessageSources.All;

    /// <summary>If true, the client is of class pubsub and, in RESP2, limited to subscription commands.</summary>
    internal bool IsSubscribed => Subscriptions is { IsEmpty: false };

    /// <summary>The blocked command, or null. Set by the flow, cleared by the thread that answers it.</summary>
    internal IBlockedCommand? Blocked
    {
        get => Volatile.Read(ref _blocked);
        set => Volatile.Write(ref _blocked, value);
    }

    internal bool IsMonitor { get; set; }

    /// <summary>Wakes the flow from any thread. Never runs the flow inline on the calling thread.</summary>
    internal Action Wake { get; set; } = () => { };

    /// <summary>Unsent bytes of replies and messages.</summary>
    internal long Pending => Output.Length + _inbox.Bytes;

    /// <summary>The output limit of this client's class.</summary>
    internal OutputLimit LimitIn(ServerSettings settings) => IsSubscribed ? settings.PubSubOutput : settings.NormalOutput;

    /// <summary>Queues a message that the flow writes after its current reply. Safe from any thread and under any lock.
    /// Closes a client that reads too slowly.</summary>
    internal void Deliver(byte[] message)
    {
        var hard = LimitIn(_member.Settings).Hard;
        if (Pending + message.Length > (hard > 0 ? hard : MaxUnlimited))
        {
            Cut();
            return;
        }

        Post(message);
    }

    /// <summary>Like <see cref="Deliver"/>, for a sender that enforces its own limit.</summary>
    internal void Post(byte[] message)
    {
        if (_inbox.Add(message))
        {
            Wake();
        }
    }

    /// <summary>Writes a message now, regardless of CLIENT REPLY. Call only on the flow.</summary>
    internal void Say(ReadOnlySpan<byte> message)
    {
        if (Replies == ReplyMode.On)
        {
            Output.Raw(message);
        }
        else
        {
            // A command's output is discarded in this mode; the inbox is not.
            Deliver(message.ToArray());
        }
    }

    /// <summary>On the flow: writes queued messages unless a reply is half written. False if it wrote none.</summary>
    internal bool TakeMail()
    {
        // A served blocking command gets its reply before the invalidations that it caused.
        if (Tracker is { } tracker && Running is null && !(Waiting && Work.IsCompleted))
        {
            tracker.SendOwed();
        }

        if ((_inbox.Bytes == 0 && !Route.HasNews) || Running is not null || Streaming is not null)
        {
            return false;
        }

        var hasWritten = Route.HasNews && Route.WriteNews();
        if (_inbox.Take() is not { } messages)
        {
            return hasWritten;
        }

        foreach (var message in messages)
        {
            Output.Raw(message);
        }

        return true;
    }

    /// <summary>Closes a client that reads too slowly. Repeated calls count as one disconnection.</summary>
    internal void Cut()
    {
        if (!_isCut)
        {
            _isCut = true;
            _statistics.OutputLimitDisconnections++;
            Abort();
        }
    }
}
