using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.PubSub;

namespace Trefoil.KeyValue.Connections;

/// <summary>Messages from others: published, monitored, told about moved slots.</summary>
public sealed partial class Connection
{
    /// <summary>Bytes that may wait for a client of a class without a limit: a monitor that does not read may not fill the memory.</summary>
    private const long MaxUnlimited = 256L << 20;

    private readonly Inbox _inbox = new();
    private IBlockedCommand? _blocked;
    private bool _isCut;

    /// <summary>What it has subscribed to; null before the first time. Touched only under the lock of <see cref="PubSubHub"/>.</summary>
    internal Subscriptions? Subscriptions { get; set; }

    /// <summary>Which messages its subscriptions get (TREFOIL.EVENTS).</summary>
    internal MessageSources Hears { get; set; } = MessageSources.All;

    /// <summary>It has a subscription, so that it is of the class pubsub, and speaks only of that in RESP2.</summary>
    internal bool IsSubscribed => Subscriptions is { IsEmpty: false };

    /// <summary>The command that waits for something; null while none does. Set by its flow, taken away by whoever answers it.</summary>
    internal IBlockedCommand? Blocked
    {
        get => Volatile.Read(ref _blocked);
        set => Volatile.Write(ref _blocked, value);
    }

    /// <summary>It sees every command (MONITOR).</summary>
    internal bool IsMonitor { get; set; }

    /// <summary>Wakes the flow, from any thread, without running any of it on the caller's.</summary>
    internal Action Wake { get; set; } = () => { };

    /// <summary>Bytes owed to it: replies and messages.</summary>
    internal long Pending => Output.Length + _inbox.Bytes;

    /// <summary>The output limit of its class.</summary>
    internal OutputLimit LimitIn(ServerSettings settings) => IsSubscribed ? settings.PubSubOutput : settings.NormalOutput;

    /// <summary>Sends it a message, from any thread and under any lock: its own flow writes it behind the reply that it is at. One that reads too slowly is closed.</summary>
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

    /// <summary>As <see cref="Deliver"/>, for a sender that limits itself.</summary>
    internal void Post(byte[] message)
    {
        if (_inbox.Add(message))
        {
            Wake();
        }
    }

    /// <summary>On its own flow: writes a message now, whether the client wants replies or not (CLIENT REPLY).</summary>
    internal void Say(ReadOnlySpan<byte> message)
    {
        if (Replies == ReplyMode.On)
        {
            Output.Raw(message);
        }
        else
        {
            // What a command writes is taken back; what waits here is not.
            Deliver(message.ToArray());
        }
    }

    /// <summary>On its own flow: writes the messages that wait, unless a reply is half written; false if there was nothing to write.</summary>
    internal bool TakeMail()
    {
        // A served blocking command gets its reply before the invalidations that it caused.
        if (Tracker is { } tracker && Running is null && !(Waiting && Work.IsCompleted))
        {
            tracker.SendOwed();
        }

        if (_inbox.Bytes == 0 || Running is not null || Streaming is not null || _inbox.Take() is not { } messages)
        {
            return false;
        }

        foreach (var message in messages)
        {
            Output.Raw(message);
        }

        return true;
    }

    /// <summary>Closes it for reading too slowly; counted once, however often it is found before it is gone.</summary>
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
