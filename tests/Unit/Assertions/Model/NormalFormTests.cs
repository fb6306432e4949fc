using Trefoil.Assertions.Model;
using Xunit;

namespace Trefoil.Unit.Assertions.Model;

public sealed class NormalFormTests
{
    [Theory]
    [InlineData("Z\u00FCrich", "zu\u0308rich ", true)]
    [InlineData(" New \t York\n", "new\u00A0york", true)]
    [InlineData("Stra\u00DFe", "STRASSE", true)]
    [InlineData("\u039F\u03A3", "\u03BF\u03C2", true)]
    [InlineData("\uD55C\uAC00", "\u1112\u1161\u11AB\u1100\u1161", true)]
    [InlineData("\u1EC6", "e\u0302\u0323", true)]
    [InlineData("\u212A", "k", true)]
    [InlineData("\U00010400", "\U00010428", true)]
    [InlineData("e\u0301\u0302", "e\u0302\u0301", false)]
    [InlineData("Z\u00FCrich", "Zurich", false)]
    [InlineData("10\u00B2", "102", false)]
    [InlineData("now here", "nowhere", false)]
    public void Texts_may_differ_in_form_case_and_white_space(string one, string other, bool areEqual) =>
        Assert.Equal(areEqual, AreEqual(ClaimObject.Text(one), ClaimObject.Text(other)));

    [Theory]
    [InlineData(42.0, 42, true)]
    [InlineData(-9223372036854775808.0, long.MinValue, true)]
    [InlineData(42.5, 42, false)]
    [InlineData(9007199254740992.0, 9007199254740993, false)]
    [InlineData(9223372036854775808.0, long.MaxValue, false)]
    public void Numbers_may_differ_only_in_type(double number, long whole, bool areEqual) =>
        Assert.Equal(areEqual, AreEqual(ClaimObject.Number(number), ClaimObject.Integer(whole)));

    [Fact]
    public void Other_values_stay_apart()
    {
        Assert.False(AreEqual(ClaimObject.Text("42"), ClaimObject.Integer(42)));
        Assert.False(AreEqual(ClaimObject.Reference(ConceptPath.Of("a")), ClaimObject.Reference(ConceptPath.Of("A"))));
    }

    private static bool AreEqual(ClaimObject one, ClaimObject other) =>
        NormalForm.Of(one, normalizesText: true).Span.SequenceEqual(NormalForm.Of(other, normalizesText: true).Span);
}
