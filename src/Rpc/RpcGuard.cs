using System.Buffers;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.Security;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc;

/// <summary>Why a call is refused, and the user who made it, if known.</summary>
internal sealed record RpcDenial(GrpcStatus Status, string? User = null);

/// <summary>Decides who may make a call: a user by its credentials, or a node by its HMAC and certificate.</summary>
internal sealed class RpcGuard(CallProof proof, AccessControl access, PeerSecurity security)
{
    public PeerSecurity Security => security;

    /// <summary>Judges a call by its headers; null if it may go ahead. <see cref="IsPeer"/> can overrule a denial.</summary>
    public async ValueTask<RpcDenial?> CheckAsync(HttpContext context, RpcRight right)
    {
        var anonymous = access.Anonymous.User;
        if (right == RpcRight.Open || (anonymous is not null && Allows(context, anonymous, right)))
        {
            return null;
        }

        if (right == RpcRight.Peer)
        {
            return new(new(GrpcCode.Unauthenticated, $"{NameOf(context)} is for members of the cluster: "
                + (HasCertificate(context) ? $"the HMAC in {CallProof.Header} is missing or does not match the secret"
                    : "it needs a client certificate from the cluster's CA")));
        }

        if (Credentials.Read(context.Request.Headers.Authorization.ToString(), isInflux: false) is not { } given)
        {
            return new(new(GrpcCode.Unauthenticated,
                $"{NameOf(context)} needs credentials: send Basic or Bearer in the metadata 'authorization'"));
        }

        var login = await access.LoginAsync(given.Name, given.Secret, context.Connection.RemoteIpAddress);
        return login.Caller?.User is not { } user
            ? new(login.IsThrottled ? new(GrpcCode.ResourceExhausted, "too many failed logins; try again in a moment")
                : login.IsEarly ? new(GrpcCode.Unavailable, Login.Early)
                : new(GrpcCode.Unauthenticated, "wrong user name, password or token"))
            : Allows(context, user, right) ? null
            : new(new(GrpcCode.PermissionDenied, $"{NameOf(context)} needs the right {RuleOf(right)}"), user.Name);
    }

    /// <summary>Whether the call can turn out to be a node's once its message is read.</summary>
    public bool MayBePeer(HttpContext context) =>
        HasCertificate(context) && context.Request.Headers.ContainsKey(CallProof.Header);

    public bool IsPeer(HttpContext context, in ReadOnlySequence<byte> message) =>
        MayBePeer(context) && proof.Proves(context.Request.Path.Value!, message, context.Request.Headers[CallProof.Header]);

    /// <summary>Makes a denial final and audits it.</summary>
    public GrpcStatus Refuse(HttpContext context, RpcDenial denial)
    {
        access.Audit.Refused(
            denial.User, context.Connection.RemoteIpAddress, $"gRPC {context.Request.Path.Value}", denial.Status.Message);
        return denial.Status;
    }

    private static string NameOf(HttpContext context) => context.Request.Path.Value!.Split('/')[^1];

    private static string RuleOf(RpcRight right) => right switch
    {
        RpcRight.ReadClaims => "to read all claims (claims:read:)",
        RpcRight.WriteClaims => "to write all claims (claims:write:)",
        _ => "admin",
    };

    /// <summary>The handshake has verified any certificate that is there. Plaintext needs none while it is accepted.</summary>
    private bool HasCertificate(HttpContext context) => security.Tls is not { } tls
        || (context.Request.IsHttps ? context.Connection.ClientCertificate is not null : tls.AcceptsPlaintext);

    private bool Allows(HttpContext context, User user, RpcRight right) => right switch
    {
        RpcRight.Peer => proof.AcceptsNoSecret && user.IsAdmin && HasCertificate(context),
        RpcRight.ReadClaims => user.MayOnClaims(Rights.Read, []),
        RpcRight.WriteClaims => user.MayOnClaims(Rights.Write, []),
        _ => user.IsAdmin,
    };
}
