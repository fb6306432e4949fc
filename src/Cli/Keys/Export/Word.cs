using System.Text;
using Trefoil.Cli.Keys.Import;
using Trefoil.Client;
using Trefoil.Wire.Rdb;

namespace Trefoil.Cli.Keys.Export;

/// <summary>An argument of a command, so that one list can have bytes, texts, numbers and IDs.</summary>
internal readonly record struct Word(ReadOnlyMemory<byte> Bytes)
{
    public static implicit operator Word(byte[] bytes) => new(bytes);

    public static implicit operator Word(ReadOnlySpan<byte> bytes) => new(bytes.ToArray());

    public static implicit operator Word(string text) => new(Encoding.Latin1.GetBytes(text));

    public static implicit operator Word(long number) => new(ValuePieces.Text(number));

    public static implicit operator Word(StreamId id) => id.ToString();

    /// <summary>A Unix time in milliseconds. Valkey refuses 0 and less, or takes it for no expiry.</summary>
    public static Word Time(long atMs) => Math.Max(1, atMs);

    public static RespCommand Command(string name, ReadOnlySpan<Word> words) =>
        ValuePieces.Command(name, Array.ConvertAll(words.ToArray(), word => word.Bytes));
}
