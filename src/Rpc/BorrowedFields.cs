using Google.Protobuf;

namespace Trefoil.Rpc;

/// <summary>Parses a message without copying one large field, as its generated parser would.</summary>
internal static class BorrowedFields
{
    /// <param name="bytes">The message.</param>
    /// <param name="number">A field of bytes or of messages.</param>
    /// <param name="take">Puts each value of that field into the message. The value is a part of the bytes.</param>
    /// <exception cref="InvalidProtocolBufferException">The message is malformed.</exception>
    public static T Parse<T>(ArraySegment<byte> bytes, int number, Action<T, ArraySegment<byte>> take)
        where T : IMessage, new()
    {
        var message = new T();
        while (bytes.Count > 0)
        {
            var field = FirstField(bytes);
            using var head = Open(field);
            if (head.ReadTag() == WireFormat.MakeTag(number, WireFormat.WireType.LengthDelimited))
            {
                take(message, field[^head.ReadLength()..]);
            }
            else
            {
                message.MergeFrom(field.AsSpan());
            }

            bytes = bytes[field.Count..];
        }

        return message;
    }

    private static ArraySegment<byte> FirstField(ArraySegment<byte> bytes)
    {
        using var input = Open(bytes);
        var start = input.Position;
        input.ReadTag();
        input.SkipLastField();
        return bytes[..(int)(input.Position - start)];
    }

    private static CodedInputStream Open(ArraySegment<byte> bytes) => new(bytes.Array, bytes.Offset, bytes.Count);
}
