using System.Net.Sockets;
using Trefoil.KeyValue.Transport;
using Xunit;

namespace Trefoil.Unit.KeyValue.Transport;

public sealed class StopTests
{
    /// <summary>A peer's publish link does this: it reconnects as soon as it is dropped.</summary>
    [Fact]
    public async Task A_client_that_connects_while_Kestrel_drops_the_others_does_not_keep_it_from_stopping()
    {
        var service = await LoopbackServer.StartAsync(RespTransport.Kestrel);
        using var late = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 20_000 };
        service.Server.Clients.Add(service.Server.Open("", "", abort: () =>
        {
            late.Connect(service.Endpoint);
            late.Send("PING\r\n"u8);
            late.Receive(new byte[16]);
        }).Client);

        await service.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);

        Assert.True(late.Poll(TimeSpan.FromSeconds(20), SelectMode.SelectRead), "the late client is still connected");
    }

    /// <summary>The WAL's thread wakes the loop after every sync, also after the loop has ended.</summary>
    [Fact]
    public void Waking_a_closed_loop_writes_into_no_file_that_has_reused_its_descriptor()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "epoll is Linux's");
        var set = new EpollSet();
        set.Dispose();
        var files = Enumerable.Range(0, 16)
            .Select(_ => File.Create(Path.GetTempFileName(), 0, FileOptions.DeleteOnClose)).ToList();

        set.Wake();

        var written = files.Sum(file => file.Length);
        files.ForEach(file => file.Dispose());
        Assert.Equal(0, written);
    }
}
