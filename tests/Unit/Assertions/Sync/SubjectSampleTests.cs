using System.Text;
using Trefoil.Assertions.Sync;
using Xunit;

namespace Trefoil.Unit.Assertions.Sync;

public sealed class SubjectSampleTests
{
    [Theory]
    [InlineData("person/ann", "person/bob.miller", "person/b")]
    [InlineData("person/\u00E4nn", "person/\u0416enya", "person/\u0416")]
    [InlineData("a", "a/b", "a/")]
    public void A_split_keeps_only_as_much_of_a_name_as_it_needs(string lower, string upper, string bound)
    {
        var sample = new SubjectSample();
        sample.Add(Encoding.UTF8.GetBytes(lower), 1000);
        sample.Add(Encoding.UTF8.GetBytes(upper), 2000);

        Assert.Equal(bound, Encoding.UTF8.GetString(sample.Middle()!));
    }
}
