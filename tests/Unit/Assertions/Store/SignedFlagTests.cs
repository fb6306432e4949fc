using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;
using static Trefoil.Unit.Assertions.Store.StoreWorld;

namespace Trefoil.Unit.Assertions.Store;

/// <summary>A claim whose only act is its author's signature is read without that act's row.</summary>
public sealed class SignedFlagTests
{
    /// <summary>Letters are the claim, its signature, a co-signature, a vote and an earlier time; | is a commit.</summary>
    [Theory]
    [InlineData("cs", true)]
    [InlineData("c|s|e", true)]
    [InlineData("c", false)]
    [InlineData("co", false)]
    [InlineData("csv", false)]
    [InlineData("cs|v", false)]
    [InlineData("cs|o|e", false)]
    [InlineData("cs|e|v", false)]
    [InlineData("cv|s", false)]
    [InlineData("v|cs", false)]
    [InlineData("s|c", false)]
    public void The_state_is_that_of_all_records_in_whatever_order_they_come(string steps, bool isOnlySigned)
    {
        using var world = Open();
        Store(world, steps);
        using var reader = world.Store.Read();
        using var place = reader.Pairs.Scan([StoreKeys.Subjects], [StoreKeys.Subjects + 1]);
        Assert.True(place.MoveNext());

        var known = RecordLookup.ReadKnown(place.Key, place.Value);

        var expected = ClaimState.Of(reader.RecordsOf(known.Claim!.Id))!;
        Assert.Equal(isOnlySigned, known.IsOnlySigned);
        Assert.Equal(steps.Contains('s'), expected.IsSigned);
        Assert.All([reader.State(place)!, reader.State(known.Claim.Id)!], state =>
        {
            Assert.Equal(expected.Signers, state.Signers);
            Assert.Equal(expected.Votes, state.Votes);
        });
    }

    [Fact]
    public void A_store_of_format_2_never_has_the_flag()
    {
        using var world = OpenPlain();
        Store(world, "cs");
        using var reader = world.Store.Read();
        using var place = reader.Pairs.Scan([StoreKeys.Subjects], [StoreKeys.Subjects + 1]);

        Assert.True(place.MoveNext());
        Assert.Equal(1, place.Value[0]);
    }

    private static void Store(StoreWorld world, string steps)
    {
        var body = AssertionCodec.Encode(new Assertion
        {
            Subject = ConceptPath.Of("s"),
            Predicate = "p",
            Object = ClaimObject.Text("v"),
            ConfidencePpm = 1,
            Agent = Agent(1),
        });
        var claim = new Record.Claim(AssertionCodec.IdOf(body), At(5), body);
        foreach (var commit in steps.Split('|'))
        {
            world.Post([.. commit.Select(Record (step) => step switch
            {
                'c' => claim,
                'e' => claim with { Ingested = At(1) },
                'v' => Vote(claim.Id, 3, 1, 9),
                _ => new Record.Signature(claim.Id, Agent(step == 's' ? 1 : 2), new byte[Ed25519.SignatureSize]),
            })]);
        }
    }
}
