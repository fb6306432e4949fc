using System.Text;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.Unit.Testing;
using Trefoil.Wire.LineProtocol;
using Xunit;
using static Trefoil.Unit.Wire.LineProtocol.LinePoint;

namespace Trefoil.Unit.Wire.LineProtocol;

public sealed class LinePropertyTests
{
    private static readonly Gen<string> Name = Gen.Elements("a", "b", " ", ",", "=", "\\", "\"", "#", "é", "€", "😀").NonEmptyListOf()
        .Select(parts => string.Concat(parts)).Where(name => !name.EndsWith('\\') && !name.StartsWith('#')); // the two that line protocol cannot say

    private static readonly Gen<string> Text = Gen.Elements("a", "\n", "\r", "\t", "\\", "\"", " ", ",", "é", "n").ListOf().Select(parts => string.Concat(parts));

    [Fact]
    public void What_is_written_is_read_back()
    {
        var point =
            from measurement in Name
            from key in Name
            from value in Name
            from field in Name
            from text in Text
            from number in ArbMap.Default.GeneratorFor<NormalFloat>()
            from time in ArbMap.Default.GeneratorFor<long>()
            select (measurement, key, value, field, text, number: number.Get, time);
        Prop.ForAll(point.ToArbitrary(), p =>
        {
            var writer = new LineWriter().Begin(p.measurement).Tag(p.key, p.value).Float(p.field, p.number).Text("t", p.text);
            writer.End(p.time);
            var expected = Write(
                Utf8(p.measurement), [Pair(Utf8(p.key), Utf8(p.value))],
                [Pair(Utf8(p.field), Value(ValueKind.Float, BitConverter.DoubleToUInt64Bits(p.number))), Pair("t", "text " + Utf8(p.text))], p.time);
            var (points, problems) = ReadAll(writer.Written.Span);
            return problems.Count == 0 && points.SequenceEqual([expected]);
        }).Check(Seeded.Config);
    }

    [Fact]
    public void Garbage_is_refused_or_read_and_what_follows_it_is_read()
    {
        var piece = Gen.Elements("a", ",", "=", " ", "\\", "\n", "\r", "1", "i", "u", "-", ".", "e", "t", "#", "\u0001", "é", "v=1", "a,b=c ");
        Prop.ForAll(piece.ListOf().Select(parts => string.Concat(parts)).ToArbitrary(), garbage =>
        {
            // Without quotes, so that a line is a line. A final backslash continues its point on the next one.
            garbage += garbage.TrimEnd('\r').EndsWith('\\') ? "\n" : "";
            var (points, problems) = ReadAll(Encoding.UTF8.GetBytes(garbage + "\nlast v=1 7\n"));
            return points.Count + problems.Count <= garbage.Count(character => character == '\n') + 2 && points[^1] == "last [] [v = float 1,] 7";
        }).Check(Seeded.Config);
    }

    [Fact]
    public void Random_bytes_end_the_reading_and_throw_nothing() =>
        Prop.ForAll(ArbMap.Default.ArbFor<byte[]>(), bytes => ReadAll(bytes).Points.Count <= bytes.Length).Check(Seeded.Config);

    private static string Utf8(string text) => Show(Encoding.UTF8.GetBytes(text));
}
