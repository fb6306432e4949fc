using System.Text.Json;
using Trefoil.Cli.Assert;
using Xunit;

namespace Trefoil.Unit.Cli;

public class AssertAnswerTests
{
    [Fact]
    public void An_answer_that_was_not_made_says_so()
    {
        using var answer = JsonDocument.Parse("""{"subject":"a","predicate":"p","winner":null,"tooManyClaims":true}""");

        var row = Assert.Single(AnswerText.Rows(answer.RootElement));
        Assert.Equal(("a", "p", "too many claims"), (row[0], row[1], row[7]));
        Assert.Equal("a p: too many claims to resolve\n", ExplainText.Of(answer.RootElement));
    }
}
