using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Trefoil.Client;
using Trefoil.KeyValue.Transport;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Transport;

/// <summary>TLS on the RESP port, on both transports.</summary>
public sealed class TlsTransportTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly DateTimeOffset Now = TimeProvider.System.GetUtcNow();

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-tls-").FullName;
    private readonly X509Certificate2 _authority = CertificateAuthority.Create(Now.AddDays(-9), Now.AddDays(9));

    public static IEnumerable<ITheoryDataRow> Transports =>
        new TheoryData<RespTransport>(RespTransport.Epoll, RespTransport.Kestrel);

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task A_large_pipeline_that_is_read_only_afterwards_comes_back_whole(RespTransport transport)
    {
        await using var service = await StartAsync(transport);
        using var client = await service.ConnectAsync();
        var values = Enumerable.Range(0, 60).Select(i => new string((char)('A' + i), 1 + (i * 9973))).ToList();

        await client.SendAsync(string.Concat(values.Select(value => RespSession.Encode("ECHO", value))) + "QUIT\r\n");

        Assert.Equal(string.Concat(values.Select(v => $"${v.Length}\r\n{v}\r\n")) + "+OK\r\n", await client.ReadToEndAsync());
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task Subscribers_and_blocked_clients_are_woken_and_their_end_is_noticed(RespTransport transport)
    {
        await using var service = await StartAsync(transport);
        using var subscriber = await service.ConnectAsync();
        using var blocked = await service.ConnectAsync();
        using var other = await service.ConnectAsync();
        await subscriber.CallAsync("SUBSCRIBE", "c");
        await blocked.SendAsync("BLPOP l 0\r\nBLPOP l 0\r\n");

        await other.CallAsync("PUBLISH", "c", "news");
        await other.CallAsync("RPUSH", "l", "item");

        Assert.Contains("news", await subscriber.ReplyAsync(), StringComparison.Ordinal);
        Assert.Contains("item", await blocked.ReplyAsync(), StringComparison.Ordinal);
        await subscriber.CallAsync("PING");
        blocked.HalfClose();
        await Eventually.True("the blocked client is gone", () => service.Server.Clients.Count == 2, Deadline);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task Plaintext_is_served_or_told_to_use_TLS_by_the_mode(RespTransport transport)
    {
        await using var lenient = await StartAsync(transport, TlsMode.Prefer);
        using var plain = await lenient.ConnectAsync();
        using var secure = await lenient.ConnectAsync();
        await secure.SecureAsync(lenient.Server.Tls!.Dialer!);
        Assert.Equal(await plain.CallAsync("SET", "k", "v"), await secure.CallAsync("SET", "k", "v"));

        await using var strict = await StartAsync(transport);
        using var refused = new LoopbackClient(await DialAsync(strict));
        await refused.SendAsync("PING\r\n");
        Assert.Equal("-ERR this port requires TLS: connect with --tls\r\n", await refused.ReadToEndAsync());
    }

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task A_bad_handshake_or_record_ends_only_its_connection(RespTransport transport)
    {
        await using var service = await StartAsync(transport);
        using var good = await service.ConnectAsync();
        using var badHello = new LoopbackClient(await DialAsync(service));
        var socket = await DialAsync(service);
        using var badRecord = new LoopbackClient(socket);
        await badRecord.SecureAsync(service.Server.Tls!.Dialer!);

        await badHello.SendAsync("\x16\x03\x01\x00\x05\x01\x00\x00\x01\x00");
        await socket.SendAsync(Encoding.Latin1.GetBytes("\x17\x03\x03\x00\x20" + new string('x', 32)));

        await badHello.ReadToEndAsync();
        await Eventually.True("one client is left", () => service.Server.Clients.Count == 1, Deadline);
        Assert.Contains("PONG", await good.CallAsync("PING"), StringComparison.Ordinal);
    }

    [Fact]
    [Slow]
    public async Task A_stalled_handshake_is_closed_at_the_deadline() => await Task.WhenAll(
        new[] { RespTransport.Epoll, RespTransport.Kestrel }.Select(async transport =>
        {
            await using var service = await StartAsync(transport);
            using var silent = new LoopbackClient(await DialAsync(service));
            using var stalled = new LoopbackClient(await DialAsync(service));
            using var good = await service.ConnectAsync();
            await stalled.SendAsync("\x16\x03");

            Assert.Equal("", await silent.ReadToEndAsync() + await stalled.ReadToEndAsync());
            Assert.Contains("PONG", await good.CallAsync("PING"), StringComparison.Ordinal);
        }));

    [Theory]
    [MemberData(nameof(Transports))]
    internal async Task A_command_before_the_clients_close_notify_is_answered(RespTransport transport)
    {
        await using var service = await StartAsync(transport);
        await using SslStream stream = await service.Server.Tls!.Dialer!.HandshakeAsync(
            new NetworkStream(await DialAsync(service), ownsSocket: true), "localhost", 0, CancellationToken.None);

        await stream.WriteAsync("PING\r\n"u8.ToArray(), TestContext.Current.CancellationToken);
        await stream.ShutdownAsync();

        using var reader = new StreamReader(stream);
        Assert.Equal("+PONG\r\n", await reader.ReadToEndAsync(TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData("expired", "has expired")]
    [InlineData("foreign", "not signed by a trusted CA")]
    [InlineData("misnamed", "not valid for the name 127.0.0.1")]
    [Slow]
    public async Task A_bad_certificate_is_refused_with_the_cause_until_the_files_are_replaced(string fault, string cause)
    {
        using var foreign = CertificateAuthority.Create(Now.AddDays(-9), Now.AddDays(9));
        CertificateAuthority.WriteNode(
            _directory, fault == "foreign" ? foreign : _authority, [fault == "misnamed" ? "other" : "127.0.0.1"],
            Now.AddDays(-2), Now.AddDays(fault == "expired" ? -1 : 1));
        await File.WriteAllTextAsync(
            Path.Combine(_directory, Tls.CaFile), _authority.ExportCertificatePem(), TestContext.Current.CancellationToken);
        var tls = new Tls(_directory, TlsMode.Require, _ => { }, TimeProvider.System);
        await using var service = await LoopbackServer.StartAsync(RespTransport.Epoll, tls: tls);
        var node = new HostPort("127.0.0.1", service.Endpoint.Port);
        await using var client = new ClusterClient(
            [node], new() { TlsAuthorities = [_authority], ConnectTimeout = Deadline }, TimeProvider.System);
        async Task<string?> PingAsync() => (await client.SendToAsync(node, new("PING"), CancellationToken.None)).Text;

        Assert.Contains(cause, await PingAsync(), StringComparison.Ordinal);
        Assert.Contains(cause, tls.OwnProblem("127.0.0.1"), StringComparison.Ordinal);

        CertificateAuthority.WriteNode(_directory, _authority, ["127.0.0.1"], Now.AddDays(-1), Now.AddDays(1));
        await Eventually.True("the files are reloaded", () => tls.OwnProblem("127.0.0.1") is null, Deadline);
        Assert.Equal("PONG", await PingAsync());
    }

    [Fact]
    public async Task The_event_loop_counts_input_before_it_is_decrypted()
    {
        const int LeastRecordOverhead = 5 + 16; // the header and the tag
        await using var service = await StartAsync(RespTransport.Epoll);
        using var client = await service.ConnectAsync();
        await client.CallAsync("PING");
        var (statistics, connection) = (service.Server.Statistics, Assert.Single(service.Server.Clients.All));
        var (total, own) = (statistics.InputBytes.Value, connection.InputBytes);

        await client.CallAsync("PING");

        var counted = connection.InputBytes - own;
        Assert.InRange(counted - RespSession.Encode("PING").Length, LeastRecordOverhead, 100);
        Assert.Equal(counted, statistics.InputBytes.Value - total);
    }

    private static async Task<Socket> DialAsync(LoopbackServer service)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(service.Endpoint);
        return socket;
    }

    private Task<LoopbackServer> StartAsync(RespTransport transport, TlsMode mode = TlsMode.Require)
    {
        var directory = Path.Combine(_directory, $"{transport}-{mode}");
        CertificateAuthority.WriteNode(directory, _authority, ["localhost"], Now.AddDays(-1), Now.AddDays(1));
        return LoopbackServer.StartAsync(transport, tls: new(directory, mode, Assert.Fail, TimeProvider.System));
    }
}
