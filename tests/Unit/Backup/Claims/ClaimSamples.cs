using Trefoil.Assertions.Model;
using Trefoil.Primitives;
using Trefoil.Unit.Assertions.Model;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Backup.Claims;

internal static class ClaimSamples
{
    public static long NowMs => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    public static HybridTime At(long ms) => new(ms, 0, new NodeId(0, 1));

    public static Record.Claim Claim(int number, long ms = 1000)
    {
        var body = AssertionCodec.Encode(SampleAssertions.Smallest with
        {
            Subject = ConceptPath.Of($"s/{number % 37}"),
            Object = ClaimObject.Integer(number),
            Agent = SampleAssertions.Alice,
            SetAtMicros = number % 5 == 4 ? number : null,
        });
        return new Record.Claim(AssertionCodec.IdOf(body), At(ms), body);
    }

    public static Record[] Many(int count, int first = 0) => [.. Enumerable.Range(first, count).Select(number => Claim(number))];

    public static Record.Vote Vote(Record claim, int agent, long ms = 2000, int value = 1) =>
        new(claim.Id, AgentKey.Read(SampleAssertions.Id(agent).ToArray()), value, At(ms));

    public static Record.Signature Signature(Record claim) =>
        new(claim.Id, SampleAssertions.Alice, Ed25519.Sign(SampleAssertions.AliceSeed, claim.Id));

    /// <summary>A claim with an act of each kind that leaves its content, and more votes than fit a page.</summary>
    public static Record[] WithActs(Record.Claim claim) =>
    [
        claim, Signature(claim), .. Enumerable.Range(0, 60).Select(agent => Vote(claim, agent)),
        new Record.Retraction(claim.Id, SampleAssertions.Alice, At(3000)),
        new Record.LifecycleEvent(claim.Id, Lifecycle.Rejected, At(4000), SampleAssertions.Alice),
    ];

    public static List<Record> Sorted(IEnumerable<Record> records) => [.. records.OrderBy(record => record.Key)];
}
