using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Trefoil.ControlPlane;
using Trefoil.Hosting.Peers;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Rpc.Barriers.Messages;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Peer;
using Xunit;

namespace Trefoil.Unit.Drivers;

public sealed class PeerTransportTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);
    private readonly List<IDisposable> _open = [];

    [Fact]
    public async Task Messages_arrive_in_order_with_who_sent_them()
    {
        var (port, received, _) = Listen("a", "secret");
        var sender = Listen("a", "secret").Transport;

        for (var version = 0UL; version < 500; version++)
        {
            sender.Send(new HostPort("127.0.0.1", port), Envelope("a"), new ControlMessage.Pull(version));
        }

        await Eventually.True("500 messages arrived", () => received.Count == 500, Deadline);
        Assert.Equal(Enumerable.Range(0, 500).Select(i => (ulong)i), received.Select(m => ((ControlMessage.Pull)m.Message).Version));
        Assert.All(received, m => Assert.Equal(Envelope("a").Sender, m.From.Node));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Records_arrive_whole_although_buffers_are_used_again(bool isBatched)
    {
        const int Count = 60;
        static byte[] Bytes(int number) => [.. Enumerable.Repeat((byte)number, 1 << (number % 21))];
        var (port, _, listener) = Listen("a", "secret");
        var sender = Listen("a", "secret").Transport;
        var received = new ConcurrentQueue<ReadOnlyMemory<byte>>();
        listener.ReplicaReceived = (_, message) => received.Enqueue(((ReplicaMessage.Records)message).Bytes);
        if (isBatched)
        {
            listener.ReplicaReceivers[default] =
                batch => batch.ForEach(each => received.Enqueue(((ReplicaMessage.Records)each.Message).Bytes.ToArray()));
        }

        for (var number = 0; number < Count; number++)
        {
            var message = new ReplicaMessage.Records(1, 1, default, Bytes(number));
            sender.Send(new HostPort("127.0.0.1", port), Envelope("a"), message);
        }

        await Eventually.True("all arrived", () => received.Count == Count, Deadline);
        Assert.All(received, (bytes, number) => Assert.True(bytes.Span.SequenceEqual(Bytes(number))));
    }

    [Fact]
    public async Task A_connection_that_would_use_a_reserved_descriptor_is_refused()
    {
        var (port, received, listener) = Listen("a", "secret");
        listener.DescriptorCeiling = 0;

        Listen("a", "secret").Transport.Send(new HostPort("127.0.0.1", port), Envelope("a"), new ControlMessage.Pull(1));

        await Eventually.True("it was refused", () => listener.Counters.Refused > 0, Deadline);
        Assert.Empty(received);
    }

    [Fact]
    public async Task A_peer_is_reported_whose_proxy_accepts_every_connection_and_closes_it()
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var (address, reports) = (new HostPort("127.0.0.1", ((IPEndPoint)proxy.LocalEndpoint).Port), 0);
        using var link = new PeerLink(address, Dns.GetHostAddresses, new PeerCounters(), _ => reports++);
        using var stop = new CancellationTokenSource();
        var closing = Task.Run(CloseAllAsync, TestContext.Current.CancellationToken);

        // A proxy that is slow to close counts as a live peer, so a busy machine may need several probes.
        await Eventually.True("the peer was reported unreachable", ProbeReports, Deadline);

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => closing);
        Assert.False(ProbeReports(), "a peer that keeps the connection was reported");

        bool ProbeReports()
        {
            reports = 0;
            link.Probe();
            return reports > 0;
        }

        async Task CloseAllAsync()
        {
            while (true)
            {
                (await proxy.AcceptSocketAsync(stop.Token)).Dispose();
            }
        }
    }

    [Fact]
    public async Task Every_address_of_a_name_is_tried()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = new HostPort("peer", ((IPEndPoint)listener.LocalEndpoint).Port);
        using var link = new PeerLink(
            address, _ => [IPAddress.IPv6Loopback, IPAddress.Loopback], new PeerCounters(), _ => { });

        link.Send([7]);

        var ended = TestContext.Current.CancellationToken;
        using var accepted = await listener.AcceptTcpClientAsync(ended).AsTask().WaitAsync(Deadline, ended);
        Assert.Equal(7, accepted.GetStream().ReadByte());
    }

    [Theory]
    [InlineData("other", "secret")]
    [InlineData("a", "wrong")]
    [InlineData("a", "")]
    public async Task Another_cluster_name_or_secret_is_dropped_and_counted(string name, string secret)
    {
        var (port, received, listener) = Listen("a", "secret");
        var sender = Listen(name, secret).Transport;

        sender.Send(new HostPort("127.0.0.1", port), Envelope(name), new ControlMessage.Pull(1));

        await Eventually.True("the frame was refused", () => listener.Counters.Bad > 0, Deadline);
        Assert.Empty(received);
    }

    [Fact]
    public async Task A_peer_that_comes_back_on_the_same_port_is_reached_by_the_next_message()
    {
        var (port, _, first) = Listen("a", "");
        var sender = Listen("a", "").Transport;
        var to = new HostPort("127.0.0.1", port);
        sender.Send(to, Envelope("a"), new ControlMessage.Pull(1));
        await Eventually.True("the first message arrived", () => first.Counters.Received == 1, Deadline);
        first.Dispose();

        var received = new ConcurrentQueue<(PeerIdentity From, ControlMessage Message)>();
        var second = PeerTransport.Listen("a", "", new IPEndPoint(IPAddress.Loopback, port), (f, m) => received.Enqueue((f, m)), out var problem);
        Assert.True(second is not null, problem);
        _open.Add(second);

        await Eventually.True("a message arrived at the second", () =>
        {
            sender.Send(to, Envelope("a"), new ControlMessage.Pull(2));
            return !received.IsEmpty;
        }, Deadline);
    }

    [Fact]
    public async Task A_connection_that_begins_with_http2_is_handed_over_untouched_and_frames_still_arrive()
    {
        var (port, received, listener) = Listen("a", "");
        var handedOver = new TaskCompletionSource<Socket>(TaskCreationOptions.RunContinuationsAsynchronously);
        listener.Http2Accepted = handedOver.SetResult;
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await client.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port), TestContext.Current.CancellationToken);

        foreach (var part in new[] { "P", "R", "I * HTTP/2.0" })
        {
            await client.SendAsync(Encoding.ASCII.GetBytes(part), TestContext.Current.CancellationToken);
        }

        using var socket = await handedOver.Task.WaitAsync(Deadline, TestContext.Current.CancellationToken);
        await using var stream = new NetworkStream(socket);
        var text = new byte[14];
        await stream.ReadExactlyAsync(text, TestContext.Current.CancellationToken);
        Assert.Equal("PRI * HTTP/2.0", Encoding.ASCII.GetString(text));

        Listen("a", "").Transport.Send(new HostPort("127.0.0.1", port), Envelope("a"), new ControlMessage.Pull(1));
        await Eventually.True("the frame arrived", () => !received.IsEmpty, Deadline);
        Assert.Equal(0, listener.Counters.Bad);
    }

    [Fact]
    public async Task Garbage_closes_its_connection_and_harms_nobody()
    {
        var (port, received, listener) = Listen("a", "");
        var random = new Prng(7);
        for (var round = 0; round < 50; round++)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port), TestContext.Current.CancellationToken);
            var noise = new byte[1 + random.Below(4000)];
            for (var i = 0; i < noise.Length; i++)
            {
                noise[i] = (byte)random.Next();
            }

            try
            {
                await socket.SendAsync(noise, TestContext.Current.CancellationToken);
            }
            catch (SocketException)
            {
                // It was closed on us before everything was sent: that is the point.
            }
        }

        var sender = Listen("a", "").Transport;
        sender.Send(new HostPort("127.0.0.1", port), Envelope("a"), new ControlMessage.Pull(9));

        await Eventually.True("a good message still arrives", () => received.Count == 1, Deadline);
        Assert.True(listener.Counters.Bad > 0);
    }

    [Fact]
    public void A_port_in_use_is_refused_by_name()
    {
        var (port, _, _) = Listen("a", "");

        Assert.Null(PeerTransport.Listen("a", "", new IPEndPoint(IPAddress.Loopback, port), (_, _) => { }, out var problem));
        Assert.Contains($"port {port} (rpc_port)", problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_absent_peer_is_reported_and_costs_no_wait()
    {
        var transport = Listen("a", "").Transport;
        var reported = new ConcurrentQueue<HostPort>();
        transport.Unreachable = reported.Enqueue;
        var nobody = new HostPort("127.0.0.1", Loopback.FreePort());

        transport.Send(nobody, Envelope("a"), new ControlMessage.Pull(1));

        await Eventually.True("the peer was reported unreachable", () => reported.Contains(nobody), Deadline);
    }

    [Fact]
    public async Task Each_failed_poll_is_reported_and_the_next_one_arrives()
    {
        var (sender, port, failures) = (Listen("a", "s").Transport, Loopback.FreePort(), 0);
        var (suspected, received) = (new ConcurrentQueue<HostPort>(), new ConcurrentQueue<(NodeId, ulong)>());
        sender.Unreachable = suspected.Enqueue;
        sender.Refused = _ => Interlocked.Increment(ref failures);
        for (var poll = 1; poll <= 2; poll++)
        {
            sender.Send(new("127.0.0.1", port), Envelope("a"), new PollFrame { Id = (ulong)poll });
            await Eventually.True("the poll has failed", () => Volatile.Read(ref failures) == poll, Deadline);
        }

        using var receiver = PeerTransport.Listen("b", "s", new(IPAddress.Loopback, port), (_, _) => { }, out _)!;
        receiver.PollReceived = (from, frame) => received.Enqueue((from, frame.Id));
        sender.Send(new("127.0.0.1", port), Envelope("a"), new PollFrame { Id = 3 });

        await Eventually.True("it has arrived", () => !received.IsEmpty, Deadline);
        Assert.Equal([(Envelope("a").Sender, 3ul)], received);
        Assert.Empty(suspected);
    }

    [Theory]
    [InlineData(SocketError.ConnectionRefused, 1)]
    [InlineData(SocketError.TimedOut, 0)]
    [InlineData(SocketError.HostUnreachable, 0)]
    public void A_silent_peer_is_unreachable_but_has_not_refused(SocketError error, int expectedRefusals)
    {
        var (reports, refusals) = (0, 0);
        using var link = new PeerLink(new("peer", 1), _ => throw new SocketException((int)error), new(), _ => reports++)
        {
            Refused = _ => refusals++,
        };

        link.Probe();

        Assert.Equal((1, expectedRefusals), (reports, refusals));
    }

    public void Dispose()
    {
        foreach (var item in _open)
        {
            item.Dispose();
        }
    }

    private static PeerEnvelope Envelope(string name) =>
        new(name, new ClusterId(1, 2), new NodeId(3, 4), new HostPort("127.0.0.1", 5));

    private (int Port, ConcurrentQueue<(PeerIdentity From, ControlMessage Message)> Received, PeerTransport Transport) Listen(
        string name, string secret)
    {
        var received = new ConcurrentQueue<(PeerIdentity, ControlMessage)>();
        var port = Loopback.FreePort();
        var transport = PeerTransport.Listen(
            name, secret, new IPEndPoint(IPAddress.Loopback, port), (from, message) => received.Enqueue((from, message)), out var problem);
        Assert.True(transport is not null, problem);
        _open.Add(transport);
        return (port, received, transport);
    }
}
