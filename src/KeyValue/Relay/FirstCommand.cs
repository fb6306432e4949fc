using System.Text;

namespace Trefoil.KeyValue.Relay;

/// <summary>What a connection's first bytes ask for.</summary>
internal enum Opening
{
    /// <summary>Too few bytes to tell.</summary>
    Unknown,

    Ordinary,

    /// <summary>To stay on this node, and to see the cluster.</summary>
    Local,

    /// <summary>To pass a client on to this node: a <see cref="Preamble"/> follows.</summary>
    Relay,

    /// <summary>To carry many clients: see <see cref="Multiplexer"/>.</summary>
    Shared,
}

/// <summary>Recognizes the first command without consuming it, so that an ordinary client's bytes stay untouched.</summary>
internal static class FirstCommand
{
    /// <summary>TREFOIL.PEER describes the node that was dialed, and nodes of every release open with it.</summary>
    private static readonly (byte[] Bytes, Opening Opening)[] Openings =
    [
        ("*1\r\n$13\r\nTREFOIL.LOCAL\r\n"u8.ToArray(), Opening.Local),
        ("TREFOIL.LOCAL\r\n"u8.ToArray(), Opening.Local),
        ("TREFOIL.LOCAL\n"u8.ToArray(), Opening.Local),
        ("*1\r\n$12\r\nTREFOIL.PEER\r\n"u8.ToArray(), Opening.Local),
        (Encoding.ASCII.GetBytes(Preamble.Name + " "), Opening.Relay),
        (Encoding.ASCII.GetBytes(Multiplexer.Greeting), Opening.Shared),
    ];

    public static Opening Read(ReadOnlySpan<byte> input)
    {
        foreach (var (bytes, opening) in Openings)
        {
            var length = Math.Min(bytes.Length, input.Length);
            if (Ascii.EqualsIgnoreCase(input[..length], bytes.AsSpan(0, length)))
            {
                return length == bytes.Length ? opening : Opening.Unknown;
            }
        }

        return Opening.Ordinary;
    }
}
