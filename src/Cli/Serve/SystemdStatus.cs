using System.Net.Sockets;
using Microsoft.Extensions.Hosting.Systemd;

namespace Trefoil.Cli.Serve;

/// <summary>Reports a server's state to systemd. Without <c>NOTIFY_SOCKET</c> it does nothing.</summary>
/// <remarks>
/// READY means that the data is loaded and the ports are open, not that the node has joined: <c>systemctl start</c>
/// on the first machine must return before the second is started. STATUS has what <c>/readyz</c> would say.
/// </remarks>
internal sealed class SystemdStatus(TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly SystemdNotifier _notifier = new();

    public void Starting() => Send("STATUS=starting");

    /// <summary>Sends READY, each change of <paramref name="status"/>, and STOPPING when the task ends.</summary>
    /// <remarks>A restart within the process ends it too, but systemd is not told that the service stops.</remarks>
    public async Task ServeUntilAsync(Task stop, Func<string> status, Task? restart = null)
    {
        Task end = Task.WhenAny(stop, restart ?? stop);
        if (!_notifier.IsEnabled)
        {
            await end;
            return;
        }

        var sent = status();
        Send($"READY=1\n{Line(sent)}");
        while (await Task.WhenAny(end, Task.Delay(Interval, time)) != end)
        {
            if (status() is var current && current != sent)
            {
                Send(Line(sent = current));
            }
        }

        Send(stop.IsCompleted ? "STOPPING=1\nSTATUS=stopping" : Line("restarting"));
    }

    // A reason may quote a peer, and a line break would begin another assignment.
    private static string Line(string status) => $"STATUS={status.ReplaceLineEndings(" ")}";

    private void Send(string state)
    {
        try
        {
            _notifier.Notify(new ServiceState(state));
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            // The variable was inherited from another service, or systemd is restarting. Neither stops a server.
        }
    }
}
