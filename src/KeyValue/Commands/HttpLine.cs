using System.Net;
using System.Text;
using Trefoil.Security;

namespace Trefoil.KeyValue.Commands;

/// <summary>Recognizes an HTTP request on a RESP port, which must then close without running its body.</summary>
/// <remarks>Any web page can make a browser send one. As in Valkey, the connection gets no reply.</remarks>
internal static class HttpLine
{
    /// <summary>Whether a command with this name is the first line of a POST, or the Host header of any request.</summary>
    public static bool Begins(ReadOnlySpan<byte> name) =>
        Ascii.EqualsIgnoreCase(name, "post"u8) || Ascii.EqualsIgnoreCase(name, "host:"u8);

    public static void Report(AuditLog audit, IPAddress? from) =>
        audit.Refused(null, from, "HTTP request", "this is a Redis port, and a web page may have sent it");
}
