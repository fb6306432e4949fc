using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Trefoil.Unit.Testing;

namespace Trefoil.Unit.Gateway.Http;

/// <summary>A node's HTTP port: answers each request with raw HTTP; "" hangs up, null says nothing.</summary>
internal sealed partial class ScriptedApi : IAsyncDisposable
{
    /// <summary>Ends an answer after which the node hangs up.</summary>
    public const string ThenHangUp = "\0";

    private readonly TcpListener _listener = Loopback.Listen();
    private readonly Func<string, string?> _script;
    private readonly List<string> _heard = [];
    private readonly Task _accepting;
    private volatile NetworkStream? _last;

    public ScriptedApi(Func<string, string?> script)
    {
        _script = script;
        _accepting = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The requests that came whole, except what only asks whether the node is there.</summary>
    public IReadOnlyList<string> Heard
    {
        get
        {
            lock (_heard)
            {
                return [.. _heard.Where(request => !IsProbe(request))];
            }
        }
    }

    /// <summary>An answer whose body is <paramref name="body"/>.</summary>
    public static string Answer(string status, string body = "", string headers = "") => $"HTTP/1.1 {status}\r\n{headers}Content-Length: {body.Length}\r\n\r\n{body}";

    /// <summary>Says more to whoever asked last for more than whether the node is there.</summary>
    public async Task SayAsync(string more) => await _last!.WriteAsync(Encoding.ASCII.GetBytes(more));

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        await _accepting;
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                _ = ServeAsync(await _listener.AcceptTcpClientAsync());
            }
        }
        catch (Exception e) when (e is SocketException or InvalidOperationException)
        {
            // Stopped, while it waited or just before.
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var owned = client;
        var (text, buffer) = (new StringBuilder(), new byte[64 * 1024]);
        try
        {
            while (await client.GetStream().ReadAsync(buffer) is > 0 and var count)
            {
                text.Append(Encoding.Latin1.GetString(buffer, 0, count));
                if (!IsWhole(text))
                {
                    continue;
                }

                var request = text.ToString();
                text.Clear();
                lock (_heard)
                {
                    _last = IsProbe(request) ? _last : client.GetStream();
                    _heard.Add(request);
                }

                var answer = _script(request);
                if (answer is { Length: 0 })
                {
                    return;
                }

                await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(answer?.TrimEnd('\0') ?? ""));
                if (answer?.EndsWith(ThenHangUp, StringComparison.Ordinal) == true)
                {
                    return;
                }
            }
        }
        catch (IOException)
        {
            // The gateway hung up.
        }
    }

    private static bool IsProbe(string request) => request.StartsWith("GET /healthz ", StringComparison.Ordinal) || request.StartsWith("GET /ping ", StringComparison.Ordinal);

    private static bool IsWhole(StringBuilder request)
    {
        var beginning = request.ToString(0, Math.Min(request.Length, 128 << 10));
        var head = beginning.IndexOf("\r\n\r\n", StringComparison.Ordinal);
        if (head >= 0 && beginning.Contains("Transfer-Encoding: chunked", StringComparison.OrdinalIgnoreCase))
        {
            return request.ToString(request.Length - 5, 5) == "0\r\n\r\n";
        }

        var length = Length().Match(beginning);
        return head >= 0 && request.Length - head - 4 >= (length.Success ? int.Parse(length.Groups[1].Value, null) : 0);
    }

    [GeneratedRegex(@"Content-Length: (\d+)")]
    private static partial Regex Length();
}
