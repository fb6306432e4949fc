using Trefoil.KeyValue.Output;
using Trefoil.KeyValue.Settings;

namespace Trefoil.KeyValue.Commands;

/// <summary>Out-of-band messages: pub/sub, MONITOR output and notices of moved slots.</summary>
internal sealed partial class Connection : IOutputClient
{
    /// <summary>Pending bytes allowed without an output limit, so a stalled monitor cannot fill memory.</summary>
    private const long MaxUnlimited = 256L << 20;

    private readonly OutputAccount _account;
    private IBlockedCommand? _blocked;
    private int _isCut;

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

    /// <summary>On the flow: the waiting command is being served or has ended, and its reply is not written.</summary>
    /// <remarks>Only the flow makes it false again.</remarks>
    internal bool IsBeingAnswered => Waiting && (Context.Awaited is { IsOver: true } || Work.IsCompleted);

    internal bool IsMonitor { get; set; }

    /// <summary>Wakes the flow from any thread. Never runs the flow inline on the calling thread.</summary>
    internal Action Wake { get; set; } = () => { };

    /// <summary>Unsent bytes of replies and messages.</summary>
    internal long Pending => Output.Length + _account.Inbox.Bytes;

    long IOutputClient.Pending => Pending;

    internal OutputAccount Account => _account;

    /// <summary>Messages wait for room in the output. The flow is woken once that is empty.</summary>
    internal bool IsBehind { get; private set; }

    /// <summary>The output limit of this client's class.</summary>
    internal OutputLimit LimitIn(ServerSettings settings) => IsSubscribed ? settings.PubSubOutput : settings.NormalOutput;

    /// <summary>Queues a message that the flow writes after its current reply. Safe from any thread and under any lock.
    /// Closes a client that reads too slowly.</summary>
    internal void Deliver(byte[] message, SharedMessage? shared = null)
    {
        var hard = LimitIn(_member.Settings).Hard;
        if (Pending + message.Length + (shared?.Tail?.Bytes.Length ?? 0) > (hard > 0 ? hard : MaxUnlimited))
        {
            Cut();
            return;
        }

        Post(message, shared);
    }

    internal void Deliver(SharedMessage message) => Deliver(message.Bytes, message);

    /// <summary>Like <c>Deliver</c>, for a sender that enforces its own limit.</summary>
    internal void Post(byte[] message, SharedMessage? shared = null)
    {
        if (_account.Post(message, shared))
        {
            Wake();
        }

        _member.Group.Output.Enforce();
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

    /// <summary>On the flow: writes all queued messages, so that a reply may follow them, unless one is half written.
    /// False if it wrote none.</summary>
    internal bool TakeMail() => TakeMail(int.MaxValue);

    /// <summary>As <see cref="TakeMail()"/> when no reply follows: it leaves a backlog in the inbox.</summary>
    /// <remarks>A relay's bytes are not shared, and its link bounds them.</remarks>
    internal bool TakeSomeMail() => TakeMail(Route.State == RouteState.Outgoing ? int.MaxValue : Inbox.WindowBytes);

    /// <summary>On the flow: writes the backlog, so that a deferred reply or a checkpoint may follow it.</summary>
    internal void CatchUp()
    {
        if (IsBehind)
        {
            MoveMail(int.MaxValue);
        }
    }

    /// <summary>On the flow, after the output has changed. May close this client or others.</summary>
    internal void ReportOutput(bool wasAdmitted = false)
    {
        if (_account.Report(Output.Length > 0 ? Output.Capacity : 0, wasAdmitted))
        {
            _member.Group.Output.Enforce();
        }
    }

    internal void CloseAccount() => _account.Close();

    /// <summary>Closes a client that has exceeded its own output limit.</summary>
    internal void Cut()
    {
        if (!IsClosing)
        {
            Cut(_statistics.OutputLimitDisconnections, $"it has exceeded its output limit, with {Pending} bytes unread. "
                + "Make it read faster, or raise client-output-buffer-limit");
        }
    }

    /// <summary>Logs and counts the first call only.</summary>
    internal void Cut(Counter disconnections, string reason)
    {
        if (Interlocked.Exchange(ref _isCut, 1) == 0)
        {
            IsClosing = true; // first, so that nothing is sent behind the messages that are dropped
            _account.Close();
            disconnections++;
            _member.Warn($"client {Address} is closed: {reason}");
            Abort();
        }
    }

    void IOutputClient.Evict() => Cut(_statistics.EvictedClients, _member.Group.Output.Reason);

    private bool TakeMail(int maxLength)
    {
        if (Tracker is { } tracker && Running is null)
        {
            tracker.SendOwed();
        }

        var hasMail = _account.Inbox.Bytes > 0 || Route.HasNews || IsBehind;
        if (!hasMail || Running is not null || Streaming is not null)
        {
            return false;
        }

        var hasWrittenNews = Route.HasNews && !_account.Inbox.IsInsideMessage && Route.WriteNews();
        var before = Output.Length;
        MoveMail(maxLength);
        return hasWrittenNews || Output.Length > before;
    }

    private void MoveMail(int maxLength)
    {
        IsBehind = !_account.Inbox.MoveTo(Output, maxLength);
        ReportOutput(wasAdmitted: Route.State == RouteState.Outgoing);
    }
}
