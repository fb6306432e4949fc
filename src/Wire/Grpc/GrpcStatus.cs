using System.Globalization;
using System.Text;

namespace Trefoil.Wire.Grpc;

/// <summary>The end of a call, as it stands in the trailers <c>grpc-status</c> and <c>grpc-message</c>.</summary>
/// <param name="Code">How it ended.</param>
/// <param name="Message">For people; empty if all is well.</param>
internal readonly record struct GrpcStatus(GrpcCode Code, string Message)
{
    /// <summary>The trailer with the number.</summary>
    public const string CodeHeader = "grpc-status";

    /// <summary>The trailer with the message.</summary>
    public const string MessageHeader = "grpc-message";

    /// <summary>Characters of a message that are sent or read; the rest is cut.</summary>
    public const int MaxMessageLength = 1024;

    /// <summary>All is well.</summary>
    public static readonly GrpcStatus Ok = new(GrpcCode.Ok, "");

    public bool IsOk => Code == GrpcCode.Ok;

    /// <summary>The number as it is sent.</summary>
    public string CodeText => ((int)Code).ToString(CultureInfo.InvariantCulture);

    /// <summary>The message as it is sent: UTF-8, each byte that is not visible ASCII, and the per cent sign, as % and two hex digits.</summary>
    public string MessageText
    {
        get
        {
            var text = new StringBuilder();
            foreach (var value in Encoding.UTF8.GetBytes(Cut(Message)))
            {
                if (value is >= 0x20 and <= 0x7E and not (byte)'%')
                {
                    text.Append((char)value);
                }
                else
                {
                    text.Append('%').Append(value.ToString("X2", CultureInfo.InvariantCulture));
                }
            }

            return text.ToString();
        }
    }

    /// <summary>Reads the two trailers. A number that gRPC does not have is <see cref="GrpcCode.Unknown"/>; a message that is badly escaped is taken as it is.</summary>
    public static GrpcStatus Read(string code, string? message) => new(
        int.TryParse(code, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= (int)GrpcCode.Unauthenticated ? (GrpcCode)number : GrpcCode.Unknown,
        Cut(Uri.UnescapeDataString(message ?? "")));

    private static string Cut(string message) => message.Length <= MaxMessageLength ? message : message[..MaxMessageLength];

    /// <inheritdoc/>
    public override string ToString() => Message.Length == 0 ? Code.ToString() : $"{Code}: {Message}";
}
