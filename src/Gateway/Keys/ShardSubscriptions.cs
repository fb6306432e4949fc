using System.Text;
using Trefoil.Client;
using Trefoil.KeyValue.PubSub;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>One client's shard channels, each subscribed at the owner of its slot, whoever that is by now.</summary>
/// <remarks>
/// The client gets its confirmations and counts from here, and hears nothing of a move or a failover. If a channel
/// finds no owner in time, the client is disconnected.
/// </remarks>
/// <param name="cluster">The client's login, in RESP3.</param>
/// <param name="replies">Where messages go.</param>
/// <param name="time">For timeouts.</param>
internal sealed class ShardSubscriptions(ClusterClient cluster, ReplyQueue replies, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();

    /// <summary>Names in Latin-1, and the link on which a node has confirmed each. Under the lock.</summary>
    private readonly Dictionary<string, ShardLink?> _channels = new(StringComparer.Ordinal);
    private readonly HashSet<string> _confirmed = new(StringComparer.Ordinal); // to the client; under the lock
    private readonly List<ShardLink> _links = []; // owned by the job that runs
    private Task _jobs = Task.CompletedTask; // under the lock
    private bool _isRepairDue; // under the lock
    private bool _isDisposed; // under the lock

    /// <summary>The client's version of RESP.</summary>
    public int Protocol { get; set; }

    /// <summary>For the client's flow, between its commands.</summary>
    public int Count => _confirmed.Count;

    /// <summary>Subscribes to all or none. Returns the error; confirmations are written, so that no message overtakes them.</summary>
    public Task<byte[]> SubscribeAsync(string[] channels) => Enqueue(async () =>
    {
        lock (_lock)
        {
            Array.ForEach(channels, channel => _channels.TryAdd(channel, null));
        }

        if (await AttachAllAsync() is { Length: > 0 } error)
        {
            await DetachAsync([.. channels.Where(channel => !_confirmed.Contains(channel))]);
            return error;
        }

        lock (_lock)
        {
            foreach (var channel in channels)
            {
                _confirmed.Add(channel);
                Confirm("ssubscribe", channel);
            }
        }

        return [];
    });

    /// <summary>No channel means all. Returns nothing: the confirmations are written.</summary>
    public Task<byte[]> UnsubscribeAsync(string[] channels) => Enqueue(async () =>
    {
        channels = channels.Length > 0 ? channels : [.. _confirmed];
        await DetachAsync(channels);
        lock (_lock)
        {
            foreach (var channel in channels)
            {
                _confirmed.Remove(channel);
                Confirm("sunsubscribe", channel);
            }

            if (channels.Length == 0)
            {
                Confirm("sunsubscribe", null);
            }
        }

        return [];
    });

    /// <summary>The cluster has changed: leaves nodes that are silent, since a frozen one closes nothing.</summary>
    public void Probe() => _ = Enqueue(async () =>
    {
        await Task.WhenAll(_links.Select(link => link.SayAsync("", [])));
        return [];
    });

    /// <summary>A push from a node, on the thread that reads its connection.</summary>
    public Action? Hear(ShardLink link, string kind, string channel, ReadOnlySpan<byte> push)
    {
        lock (_lock)
        {
            if (!_channels.TryGetValue(channel, out var current))
            {
                return null;
            }

            switch (kind)
            {
                case "smessage" when current == link && _confirmed.Contains(channel):
                    return Protocol == 3 ? replies.Push(push) : replies.Push((byte[])[(byte)'*', .. push[1..]]);
                case "ssubscribe":
                    _channels[channel] = link;
                    break;
                case "sunsubscribe" when current == link:
                    Orphan(channel); // Its slot has moved.
                    break;
            }

            return null;
        }
    }

    /// <summary>A node's connection has ended.</summary>
    public void Lose(ShardLink link)
    {
        lock (_lock)
        {
            _channels.Where(pair => pair.Value == link).Select(pair => pair.Key).ToList().ForEach(Orphan);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _channels.Clear();
            _ = Enqueue(() => Task.FromResult<byte[]>([]));
        }
    }

    /// <summary>Under the lock.</summary>
    private void Orphan(string channel)
    {
        _channels[channel] = null;
        if (!_isRepairDue)
        {
            _isRepairDue = true;
            _ = Enqueue(RepairAsync);
        }
    }

    private async Task<byte[]> RepairAsync()
    {
        lock (_lock)
        {
            _isRepairDue = false;
        }

        var error = await AttachAllAsync();
        if (error.Length > 0 && !Volatile.Read(ref _isDisposed))
        {
            replies.Close();
        }

        return error;
    }

    /// <summary>Jobs run one at a time, in order. Each ends by closing the links that have no channel.</summary>
    private Task<byte[]> Enqueue(Func<Task<byte[]>> job)
    {
        lock (_lock)
        {
            var running = RunAsync(_jobs);
            _jobs = running;
            return running;
        }

        async Task<byte[]> RunAsync(Task previous)
        {
            await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                return await job();
            }
            finally
            {
                List<ShardLink> unused;
                lock (_lock)
                {
                    unused = [.. _links.Except(_channels.Values.OfType<ShardLink>())];
                }

                _links.RemoveAll(unused.Contains);
                unused.ForEach(link => link.Dispose());
            }
        }
    }

    /// <summary>Subscribes the channels that have no link, until all have one. Returns the error, or nothing.</summary>
    private async Task<byte[]> AttachAllAsync()
    {
        var (began, error) = (time.GetTimestamp(), Array.Empty<byte>());
        while (Orphans() is { Count: > 0 } orphans)
        {
            if (error.Length > 0)
            {
                var mayPass = ClientErrors.IsRedirect(error) || ClientErrors.SaysNotRun(error);
                if (!mayPass || time.GetElapsedTime(began) > KeyProxy.Patience)
                {
                    return error;
                }

                await Task.Delay(Pause, time);
                await cluster.RefreshAsync(CancellationToken.None);
            }
            else if (cluster.Map.Nodes.Count == 0)
            {
                await cluster.RefreshAsync(CancellationToken.None);
            }

            var map = cluster.Map;
            error = ClientErrors.NoOwner(SlotOf(orphans[0]));
            foreach (var group in orphans.GroupBy(channel => map.OwnerOf(SlotOf(channel))))
            {
                error = await AttachAsync(group.Key, [.. group]) is { Length: > 0 } refusal ? refusal : error;
            }
        }

        return [];
    }

    private async Task<byte[]> AttachAsync(HostPort? owner, List<string> channels)
    {
        if (_links.Find(link => link.IsOpen && link.Address == owner) is not { } link)
        {
            link = new(this, time);
            if (await link.OpenAsync(cluster, SlotOf(channels[0])) is { Length: > 0 } error)
            {
                return error;
            }

            _links.Add(link);
        }

        return await link.SayAsync("SSUBSCRIBE", channels);
    }

    private async Task DetachAsync(string[] channels)
    {
        List<(string Channel, ShardLink Link)> attached = [];
        lock (_lock)
        {
            foreach (var channel in channels)
            {
                if (_channels.Remove(channel, out var link) && link is not null)
                {
                    attached.Add((channel, link));
                }
            }
        }

        await Task.WhenAll(attached.GroupBy(pair => pair.Link, pair => pair.Channel)
            .Select(group => group.Key.SayAsync("SUNSUBSCRIBE", group)));
    }

    private List<string> Orphans()
    {
        lock (_lock)
        {
            return [.. _channels.Where(pair => pair.Value is not { IsOpen: true }).Select(pair => pair.Key)];
        }
    }

    private void Confirm(string verb, string? channel)
    {
        using var reply = new RespWriter { Protocol = Protocol };
        SubscriptionReply.Write(reply, verb, channel is null ? null : Encoding.Latin1.GetBytes(channel), _confirmed.Count);
        replies.Add(reply.Written);
    }

    private static int SlotOf(string channel) => HashSlot.Of(Encoding.Latin1.GetBytes(channel));
}
