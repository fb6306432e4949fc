using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Hosting.Gossip;

/// <summary>Announced addresses as socket addresses. Names are looked up on a thread of their own: DNS may take seconds.</summary>
/// <remarks>
/// <see cref="Find"/> never waits: an unknown name is asked for and the packet is dropped, which SWIM survives. A known one is
/// used on while it is looked up again. Bounded by <see cref="MaxEntries"/>, at which everything is forgotten and asked anew.
/// </remarks>
internal sealed class SwimAddressBook(AddressFamily family, TimeProvider time)
{
    private const int MaxEntries = 32768;
    private const int MaxQuestions = 256;

    /// <summary>Short, because a restarted pod keeps its name and changes its address.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<HostPort, Entry> _entries = new();
    private readonly OnDemandThread _resolver = new("swim-dns", WorkPriority.Critical);
    private int _questions;

    /// <summary>The address, or null when it is not known (yet).</summary>
    public IPEndPoint? Find(HostPort address)
    {
        if (!_entries.TryGetValue(address, out var entry))
        {
            entry = IPAddress.TryParse(address.Host, out var literal)
                ? new Entry(new IPEndPoint(literal, address.Port), long.MaxValue)
                : new Entry(null, 0);
            Store(address, entry);
        }

        if (time.GetTimestamp() >= entry.Expires && Volatile.Read(ref _questions) < MaxQuestions)
        {
            Store(address, entry with { Expires = ExpiresIn(Lifetime) });
            Ask(address);
        }

        return entry.EndPoint;
    }

    /// <summary>Looks the address up here and now: for threads that may wait. Null when there is none.</summary>
    public IPEndPoint? Resolve(HostPort address)
    {
        if (IPAddress.TryParse(address.Host, out var literal))
        {
            return new IPEndPoint(literal, address.Port);
        }

        try
        {
            var found = Dns.GetHostAddresses(address.Host);
            var suitable = found.FirstOrDefault(ip => ip.AddressFamily == family);
            return suitable is null ? null : new IPEndPoint(suitable, address.Port);
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            return null;
        }
    }

    private void Ask(HostPort address)
    {
        Interlocked.Increment(ref _questions);
        _resolver.Post(() =>
        {
            var found = Resolve(address);
            var known = _entries.TryGetValue(address, out var entry) ? entry.EndPoint : null;
            Store(address, new Entry(found ?? known, ExpiresIn(found is null ? AfterFailure : Lifetime)));
            Interlocked.Decrement(ref _questions);
        });
    }

    private void Store(HostPort address, Entry entry)
    {
        if (_entries.Count >= MaxEntries)
        {
            _entries.Clear();
        }

        _entries[address] = entry;
    }

    private long ExpiresIn(TimeSpan lifetime) =>
        time.GetTimestamp() + (long)(lifetime.TotalSeconds * time.TimestampFrequency);

    private sealed record Entry(IPEndPoint? EndPoint, long Expires);
}
