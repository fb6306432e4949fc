using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Trefoil.ControlPlane;
using Trefoil.Hosting.Peers;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Security;
using Trefoil.Unit.Rpc;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Grpc;
using Trefoil.Wire.Peer;
using Xunit;

namespace Trefoil.Unit.Drivers;

/// <summary>Frames and gRPC on one port, with TLS and several secrets.</summary>
public sealed class PeerTlsTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(40);
    private static readonly RpcMethod<BytesValue, BytesValue> Echo = new("test.Service", "Echo", RpcRight.Peer);
    private static readonly PeerEnvelope Envelope = new("c", new(1, 2), new(3, 4), new("127.0.0.1", 5));

    private readonly PeerCertificates _certificates = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("require", "s", "require", "s")]
    [InlineData("require", "old,new", "require", "new,old")]
    [InlineData("none", "old,new", "none", "new,old")]
    [InlineData("none", "", "accept", ",s")]
    [InlineData("accept", ",s", "prefer", "s,")]
    [InlineData("prefer", "s,", "require", "s")]
    public async Task Nodes_one_step_apart_reach_each_other(string kind, string secrets, string otherKind, string otherSecrets)
    {
        await using var one = await Port.OpenAsync(_certificates.Node(kind, secrets.Split(',')));
        await using var two = await Port.OpenAsync(_certificates.Node(otherKind, otherSecrets.Split(',')));

        foreach (var (from, to) in new[] { (one, two), (two, one) })
        {
            for (var version = 0UL; version < 200; version++)
            {
                from.Transport.Send(to.Address, Envelope, new ControlMessage.Pull(version));
                await Eventually.True("the first arrived", () => !to.Received.IsEmpty, Deadline);
            }

            await Eventually.True("all arrived", () => to.Received.Count == 200, Deadline);
            Assert.Equal(Enumerable.Range(0, 200).Select(i => (ulong)i), to.Received);
            Assert.Equal(3 << 20, (await from.CallAsync(to, 3 << 20)).Message?.Value.Length);
        }

        Assert.Empty(_certificates.Warnings);
    }

    [Theory]
    [InlineData("expired", "require", "TLS from 127.0.0.1 on rpc_port failed: the certificate or its CA has expired")]
    [InlineData("foreign", "require", "TLS from 127.0.0.1 on rpc_port failed: the certificate is not signed by a trusted CA")]
    [InlineData("require", "expired", "TLS to 127.0.0.1 on rpc_port failed: the certificate or its CA has expired")]
    [InlineData("require", "foreign", "TLS to 127.0.0.1 on rpc_port failed: the certificate is not signed by a trusted CA")]
    [InlineData("require", "misnamed", "the certificate is not valid for the name 127.0.0.1")]
    [InlineData("accept", "require", "it is plaintext, and tls_mode is require")]
    [InlineData("require", "none", "it uses TLS, and this node has no certs_dir")]
    public async Task A_refusal_is_reported_with_its_cause(string client, string server, string cause)
    {
        await using var from = await Port.OpenAsync(_certificates.Node(client));
        await using var to = await Port.OpenAsync(_certificates.Node(server));

        Assert.Equal(GrpcCode.Unavailable, (await from.CallAsync(to, 1)).Status.Code);
        await Eventually.True("the call's cause is reported", () => _certificates.Warned(cause), Deadline);
        _certificates.Warnings.Clear();
        from.Transport.Send(to.Address, Envelope, new ControlMessage.Pull(1));

        await Eventually.True("the frame's cause is reported", () => _certificates.Warned(cause), Deadline);
        Assert.Empty(to.Received);
    }

    [Fact]
    public async Task A_certificate_does_not_replace_the_secret()
    {
        await using var from = await Port.OpenAsync(_certificates.Node("require", "other"));
        await using var to = await Port.OpenAsync(_certificates.Node());

        from.Transport.Send(to.Address, Envelope, new ControlMessage.Pull(1));

        Assert.Equal(GrpcCode.Unauthenticated, (await from.CallAsync(to, 1)).Status.Code);
        await Eventually.True("it is reported", () => _certificates.Warned("secret is not accepted"), Deadline);
        Assert.Empty(to.Received);
    }

    [Fact]
    public async Task A_framed_peer_needs_a_certificate()
    {
        var security = _certificates.Node();
        await using var to = await Port.OpenAsync(security);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, to.Address.Port, Cancellation);
        await using var stream = new SslStream(client.GetStream());
        var options = Tls.ClientOptions("127.0.0.1", security.Tls!.Authorities, _ => { });
        options.ApplicationProtocols = [PeerTls.Protocol];

        await Record.ExceptionAsync(() => stream.AuthenticateAsClientAsync(options, Cancellation)); // TLS 1.3 fails later

        await Eventually.True("it is reported", () => _certificates.Warned("no certificate was presented"), Deadline);
    }

    [Fact]
    public void A_peer_that_stalls_blocks_no_send_and_gets_whole_frames_in_order()
    {
        const int FrameBytes = 1 << 20;
        using var listener = Loopback.Listen();
        var counters = new PeerCounters();
        using var link = new PeerLink(
            new("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port), Dns.GetHostAddresses, counters, _ => { })
        {
            Security = _certificates.Node(),
        };
        var (security, frames) = (_certificates.Node(), Enumerable.Range(1, 50).Select(Frame).ToList());
        link.Send(Frame(0)); // before the handshake is answered
        using var socket = listener.AcceptSocket();
        socket.ReceiveTimeout = (int)Deadline.TotalMilliseconds;
        using var tls = PeerTls.Accept(socket, security);
        Assert.True(ReadsAll(0, 1));

        frames.ForEach(frame => link.Send(frame));

        Assert.InRange(counters.Dropped, 1, 20);
        Assert.True(ReadsAll(1, 30));

        static byte[] Frame(int number)
        {
            var frame = new byte[FrameBytes];
            frame.AsSpan().Fill((byte)number);
            return frame;
        }

        bool ReadsAll(int first, int count) => Enumerable.Range(first, count).All(number =>
        {
            var frame = new byte[FrameBytes];
            for (int read = 0, more = 1; read < FrameBytes && more > 0; read += more)
            {
                more = tls.Read(frame.AsSpan(read));
            }

            return !frame.AsSpan().ContainsAnyExcept((byte)number);
        });
    }

    [Fact]
    [Slow]
    public async Task A_handshake_that_is_not_answered_ends()
    {
        using var listener = Loopback.Listen();
        await using var from = await Port.OpenAsync(_certificates.Node());

        from.Transport.Send(new("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port), Envelope, new ControlMessage.Pull(1));

        await Eventually.True("it is reported", () => _certificates.Warned("took more than 10 s"), Deadline);
    }

    [Fact]
    public async Task A_frame_whose_length_looks_like_TLS_is_a_frame()
    {
        using var listener = Loopback.Listen();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Cancellation);
        using var socket = await listener.AcceptSocketAsync(Cancellation);
        byte[] start = [0, 0, 0, 0, 1, PeerEnvelope.Version];
        BinaryPrimitives.WriteInt32LittleEndian(start, 0x010316);

        client.Client.Send(start);

        Assert.Equal((false, false), FirstBytes.Of(socket));
    }

    public void Dispose() => _certificates.Dispose();

    /// <summary>One node's <c>rpc_port</c> and its client.</summary>
    private sealed record Port(
        HostPort Address, PeerTransport Transport, RpcServer Server, RpcClient Client, ConcurrentQueue<ulong> Received)
        : IAsyncDisposable
    {
        public static async Task<Port> OpenAsync(PeerSecurity security)
        {
            var (bind, received) = (new IPEndPoint(IPAddress.Loopback, Loopback.FreePort()), new ConcurrentQueue<ulong>());
            var (proof, time) = (new CallProof(security.Secrets, () => null), TimeProvider.System);
            var transport = PeerTransport.Listen(
                "c", security, bind, (_, message) => received.Enqueue(((ControlMessage.Pull)message).Version), out var problem);
            Assert.True(transport is not null, problem);
            var server = await RpcServer.StartAsync(
                bind, new RpcGuard(proof, AccessControl.Open(time), security), new FakeCallFilter(), time, _ => { },
                Cancellation);
            server.Add([RpcHandler.Unary(Echo, (bytes, _) => Task.FromResult<RpcAnswer<BytesValue>>(bytes))]);
            transport.Http2Accepted = server.Accept;
            var client = new RpcClient(proof, time, security, () => "test");
            return new(new("127.0.0.1", bind.Port), transport, server, client, received);
        }

        public Task<RpcAnswer<BytesValue>> CallAsync(Port to, int bytes) =>
            Client.CallAsync(to.Address, Echo, new() { Value = ByteString.CopyFrom(new byte[bytes]) }, Deadline, Cancellation);

        public async ValueTask DisposeAsync()
        {
            Client.Dispose();
            Transport.Dispose();
            await Server.DisposeAsync();
        }
    }
}
