using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Gateway.Http;

/// <summary>A number of bytes, and the setting behind it for the refusal.</summary>
internal readonly record struct BodyLimit(long Bytes, string Setting);

/// <summary>What differs between the kinds of requests that nodes answer: on which port, how long, what may be asked twice, and how a failure is told.</summary>
internal abstract class Route
{
    /// <summary>A path that a node answers at once, whatever else it does.</summary>
    public abstract string Probe { get; }

    /// <summary>Bytes of a body that are held, so that it can be sent again.</summary>
    public abstract int MostHeld { get; }

    /// <summary>A node that takes long is left to it as long as it is there.</summary>
    public abstract bool IsLong(HttpRequest request);

    /// <summary>The longest body of this request.</summary>
    public abstract BodyLimit LimitOf(HttpRequest request);

    /// <summary>Whom it costs something.</summary>
    public abstract Load LoadOf(HttpRequest request);

    /// <summary>Until the answer begins, if the client does not say.</summary>
    public abstract TimeSpan TimeFor(HttpRequest request);

    /// <summary>The ports of all nodes that can answer.</summary>
    public abstract IReadOnlyList<HostPort> NodesOf(Topology topology);

    /// <summary>The one of a node.</summary>
    public abstract HostPort PortOf(NodeRecord node);

    /// <summary>Those of them that need ask nobody else; <paramref name="all"/> if it cannot be seen at a glance.</summary>
    public abstract IReadOnlyList<HostPort> OwnersOf(Topology topology, IReadOnlyList<HostPort> all, bool isRead, string target, RequestBody? body);

    /// <summary>It changes nothing.</summary>
    public abstract bool IsRead(HttpRequest request, RequestBody? body);

    /// <summary>Twice is as good as once. Of a route that <see cref="IsLong"/> only looked at when once has failed.</summary>
    public abstract ValueTask<bool> IsRepeatableAsync(HttpRequest request, RequestBody? body);

    /// <summary>The answer shows that the node's release cannot serve the request, and another node's may.</summary>
    public virtual bool IsTooOld(HttpRequest request, HttpResponseMessage answer) => false;

    /// <summary>Answers with what the gateway itself has against it, in the form that clients of these nodes know.</summary>
    public abstract Task RefuseAsync(HttpContext context, Problem problem, string detail);
}
