using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Tracking;

/// <summary>One tracking client and its pending invalidations.</summary>
/// <remarks>Any thread adds invalidations. Only the client's event loop sends them, between commands, so none overtakes
/// the reply that carried the old value. Redirected ones also wait until earlier replies are sent.</remarks>
internal sealed class Tracker(Connection client, TrackingTable table, TrackingOptions options)
    : TrackingState(options), ITracker
{
    /// <summary>Pending invalidations above this size are replaced by one flush of the client's cache.</summary>
    private const int MaxOwedBytes = 8 << 20;

    private const int KeyOverhead = 48;

    private static readonly Comparer<byte[]> ByteOrder =
        Comparer<byte[]>.Create((x, y) => x.AsSpan().SequenceCompareTo(y));

    private readonly Lock _lock = new();
    private volatile List<Owed>? _owed; // changed under _lock
    private long _owedBytes;
    private List<byte[]>? _held; // redirected messages, until _heldBehind more bytes of output have left
    private int _heldBehind;

    public Connection Client => client;

    /// <summary>Thread-safe. A null key means all keys. Keys with the same prefix may share a message.</summary>
    public void Invalidate(byte[]? key, byte[]? prefix = null, int database = 0)
    {
        bool isFirst;
        lock (_lock)
        {
            isFirst = _owed is null;
            var owed = _owed ?? [];
            if (owed is [.., { Key: null }])
            {
                return;
            }

            _owedBytes += (key?.Length ?? 0) + KeyOverhead;
            if (_owedBytes > MaxOwedBytes)
            {
                (owed, key) = ([], null);
            }

            owed.Add(new(key, prefix, database));
            _owed = owed;
        }

        if (isFirst)
        {
            client.Wake();
        }
    }

    public void SendOwed()
    {
        if (_owed is null || _held is not null)
        {
            return;
        }

        List<Owed> owed;
        lock (_lock)
        {
            // A served blocking command gets its reply before the invalidations that it caused. It is claimed before
            // it adds any, so under this lock none of them can come between the question and the taking.
            if (client.IsBeingAnswered)
            {
                return;
            }

            owed = TakeOwed();
        }

        var messages = MessagesOf(owed);
        if (Options.Redirect != 0 && client.Output.Length > 0)
        {
            (_held, _heldBehind) = (messages, client.Output.Length);
        }
        else
        {
            Send(messages);
        }
    }

    public void Sent(int bytes)
    {
        if (_held is { } messages && (_heldBehind -= bytes) <= 0)
        {
            _held = null;
            Send(messages);
            if (_owed is not null)
            {
                client.Wake();
            }
        }
    }

    /// <summary>Ends tracking. A redirect target may outlive the client, and still gets what is pending.</summary>
    public void Finish()
    {
        Send([.. _held ?? [], .. MessagesOf(TakeOwed())]);
        _held = null;
    }

    protected override void InvalidateAwaited(byte[] key) => Invalidate(key);

    private List<Owed> TakeOwed()
    {
        List<Owed> owed;
        lock (_lock)
        {
            (owed, _owed, _owedBytes) = (_owed ?? [], null, 0);
        }

        table.Sending();
        return owed;
    }

    private List<byte[]> MessagesOf(List<Owed> owed)
    {
        var keys = owed.Where(one => one.Key is not null);
        List<byte[]> messages = Options.Broadcasts
            ? [.. Batches(keys).Select(Invalidation.Of)]
            : [.. keys.Select(one => Invalidation.Of([one.Key!]))];
        return owed is [.., { Key: null }] ? [.. messages, Invalidation.Flush] : messages;
    }

    /// <summary>One batch for each prefix, without the keys that the client's user may not read.</summary>
    private IEnumerable<byte[][]> Batches(IEnumerable<Owed> owed) => owed
        .Where(one => table.MayRead(client, one.Key!, one.Database))
        .GroupBy(one => one.Prefix ?? [], one => one.Key!, ByteComparer.Instance)
        .OrderBy(group => group.Key, ByteOrder)
        .Select(group => group.Distinct(ByteComparer.Instance).Order(ByteOrder).ToArray());

    private void Send(List<byte[]> messages)
    {
        var redirect = Options.Redirect;
        var target = redirect == 0 ? client : table.Clients.Find(redirect);
        foreach (var push in messages)
        {
            IsRedirectBroken |= target is null;
            var message = target is not null && redirect != 0
                ? Invalidation.Redirected(push, target.Output.Protocol, target.IsSubscribed)
                : client.Output.Protocol == 2 && !Options.AlwaysPushes ? null
                : target is null ? Invalidation.RedirectBroken(redirect)
                : push;
            if (message is not null)
            {
                (target ?? client).Deliver(message);
            }
        }
    }

    private readonly record struct Owed(byte[]? Key, byte[]? Prefix, int Database);
}
