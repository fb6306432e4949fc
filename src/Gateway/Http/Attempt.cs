using System.Net;
using Trefoil.Http;
using Trefoil.Primitives;

namespace Trefoil.Gateway.Http;

/// <summary>One request to one node, and what came of it.</summary>
/// <param name="node">Who is asked.</param>
/// <param name="gone">The client waits no more.</param>
internal sealed class Attempt(HostPort node, CancellationToken gone) : IDisposable
{
    private readonly CancellationTokenSource _ended = CancellationTokenSource.CreateLinkedTokenSource(gone);

    public HostPort Node => node;

    /// <summary>The answer, whose body may not have ended yet. Null if there was none.</summary>
    public HttpResponseMessage? Answer { get; set; }

    /// <summary>The part of that body which has been read, in a buffer for the rest.</summary>
    public ArraySegment<byte> Beginning { get; set; }

    /// <summary>Why there is no answer.</summary>
    public string Failure { get; private set; } = "";

    /// <summary>The node may have got the request.</summary>
    public bool WasSent { get; private set; } = true;

    /// <summary>The node has had its time.</summary>
    public bool IsLate { get; private set; }

    /// <summary>The node is there and says that it cannot now: it is starting, stopping, or has too much to do.</summary>
    public bool IsRefusal => Answer?.StatusCode == HttpStatusCode.ServiceUnavailable;

    /// <summary>It has done nothing, and will refuse the next request too.</summary>
    public bool MetHungDisk => IsRefusal && Answer!.Headers.Contains(DiskGate.Header);

    /// <summary>Nobody waits for this node any more.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>There is no answer.</summary>
    public void Fail(Exception error)
    {
        Answer?.Dispose();
        Answer = null;

        // Cancelled, but not by us: there was no connection in time.
        var isUnconnected = error is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError }
            || (error is OperationCanceledException && !_ended.IsCancellationRequested);
        WasSent = !isUnconnected;
        Failure = IsLate ? $"{node}: timed out" : _ended.IsCancellationRequested ? $"{node}: cancelled" : $"{node}: {error.Message}";
    }

    /// <summary>Ends it as the node's failure.</summary>
    public void BeLate()
    {
        IsLate = true;
        GiveUp();
    }

    /// <summary>Ends it, which says nothing of the node.</summary>
    public void GiveUp()
    {
        try
        {
            _ended.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // Answered at the last moment.
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Answer?.Dispose();
        _ended.Dispose();
    }
}
