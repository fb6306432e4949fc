namespace Trefoil.Primitives;

/// <summary>Reads an address as people type it: a host, with or without a port, where IPv6 may lack its brackets.</summary>
internal static class TypedAddress
{
    /// <summary>Null if it is none. The last group of an IPv6 address without brackets may be its port.</summary>
    public static HostPort? Parse(string text, int defaultPort)
    {
        text = text.Trim().TrimEnd('/');
        var hasPort = HostPort.TryParse(text, out var address) && !text.EndsWith(']') && !address.Host.EndsWith(':');
        var host = hasPort ? address.Host : text.Trim('[', ']');
        var isHost = host.Length > 0 && host.AsSpan().Count(':') != 1
            && host.All(letter => char.IsLetterOrDigit(letter) || letter is '.' or '-' or '_' or ':' or '%');
        var isOnlyPort = !hasPort && host.All(char.IsAsciiDigit);
        return !isHost || isOnlyPort ? null : new HostPort(host, hasPort ? address.Port : defaultPort);
    }
}
