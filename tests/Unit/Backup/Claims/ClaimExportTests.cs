using Trefoil.Assertions.Export;
using Trefoil.Assertions.Records;
using Trefoil.Backup;
using Trefoil.Node.Context;
using Xunit;
using static Trefoil.Unit.Backup.Claims.ClaimSamples;
using static Trefoil.Unit.Sharding.Cluster;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Backup.Claims;

public sealed class ClaimExportTests : IDisposable
{
    private readonly ClaimRepository _repository = new();

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => _repository.Dispose();

    [Fact]
    public void The_stored_format_stays()
    {
        var entry = new ClaimEntry(new Record.Redaction(default, At(2)), "s"u8.ToArray(), 300);
        var hex = $"01AC020173{new string('0', 64)}060000000000020000{new string('0', 31)}1";
        Assert.Equal(hex, Convert.ToHexString(entry.Encode()));
        Assert.Equal(entry.Record, ClaimEntry.TryRead(Convert.FromHexString(hex))?.Record);
        Assert.Null(ClaimEntry.TryRead(Convert.FromHexString("02" + hex[2..])));
    }

    [Fact]
    public async Task Owners_that_differ_give_the_same_bytes_as_one_node_that_has_everything()
    {
        Record[] records = [.. Many(200), .. WithActs(Claim(200))];
        await using var three = await ClaimNodes.StartAsync(3, [1, 2, 3]);
        await using var one = await ClaimNodes.StartAsync(1);
        await one.PutAsync([1], records);
        await three.PutAsync([1, 2, 3], Claim(200));
        await three.PutAsync([1], Vote(Claim(200), 0, ms: 1500, value: -1));
        for (var node = 1; node <= 3; node++)
        {
            await three.PutAsync([node], [.. records.Where((_, i) => i % 3 != node - 1)]);
        }

        using var other = new ClaimRepository();
        await three.Backup.ExportAsync(_repository, Ended);
        await one.Backup.ExportAsync(other, Ended);

        Assert.Equal(Sorted(records), Sorted(_repository.Records));
        Assert.Equal(other.Snapshot.Select(bytes => bytes.ToArray()), _repository.Snapshot.Select(bytes => bytes.ToArray()));
        Assert.Equal(await one.Backup.DigestAsync(0, Ended), await three.Backup.DigestAsync(0, Ended));
    }

    [Fact]
    public async Task Nodes_may_die_in_turn_while_ranges_split_and_move()
    {
        await using var nodes = await ClaimNodes.StartAsync(4, [1, 2, 3]);
        var records = Many(600);
        for (var node = 1; node <= 3; node++)
        {
            await nodes.PutAsync([node], [.. records.Where((_, i) => i % 3 != node - 1)]);
        }

        var (calls, range) = (0, nodes.Ranges.Map.Of(0)[0].Id);
        nodes.Calling = () =>
        {
            nodes.Dead.Clear();
            nodes.Dead.Add(1 + (++calls / 25 % 3));
            _ = calls == 40 ? nodes.Ranges.Split(range, "s/2") : calls == 60 ? nodes.Ranges.Move(range, 2, 3, 4) : null;
        };
        await nodes.Backup.ExportAsync(_repository, Ended);

        Assert.True(calls > 75, $"only {calls} calls");
        Assert.Equal(Sorted(records), Sorted(_repository.Records));
    }

    [Theory]
    [InlineData(new[] { 1, 2, 3 }, new[] { 2, 3 })]
    [InlineData(new[] { 2 }, new[] { 2 })]
    [InlineData(new int[0], new[] { 2 })]
    public async Task It_fails_if_every_copy_of_a_write_may_be_down(int[] owners, int[] dead)
    {
        await using var nodes = await ClaimNodes.StartAsync(3, owners.Length == 0 ? [] : [owners]);
        nodes.Dead.UnionWith(dead);

        var failure = await Assert.ThrowsAsync<BackupFailure>(() => nodes.Backup.ExportAsync(_repository, Ended));

        Assert.StartsWith("Too few nodes answer", failure.Message, StringComparison.Ordinal);
        Assert.Contains("node 2 is down", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_hint_that_may_be_the_only_live_copy_is_waited_for()
    {
        await using var nodes = await ClaimNodes.StartAsync(4, [1, 2, 3]);
        nodes[4].Hints.AddRange([(Member(1), NowMs - 5000), (Member(2), NowMs - 5000)]);
        await nodes.Backup.ExportAsync(_repository, Ended);

        nodes.Dead.Add(1);
        var failure = await Assert.ThrowsAsync<BackupFailure>(() => nodes.Backup.ExportAsync(_repository, Ended));
        Assert.Contains("hints", failure.Message, StringComparison.Ordinal);

        await nodes.PutAsync([2], Claim(1));
        nodes[4].Hints.RemoveAt(1);
        await nodes.Backup.ExportAsync(_repository, Ended);
        Assert.Equal([Claim(1)], _repository.Records);
    }

    [Fact]
    public async Task Redacted_content_is_left_out_although_a_node_still_has_it()
    {
        await using var nodes = await ClaimNodes.StartAsync(3, [1, 2, 3]);
        var (claim, redaction) = (Claim(1), new Record.Redaction(Claim(1).Id, At(5000)));
        await nodes.PutAsync([1, 2, 3], claim);
        await nodes.PutAsync([1, 2], redaction);

        await nodes.Backup.ExportAsync(_repository, Ended);

        Assert.Equal([RecordMerge.Redacted(claim), redaction], _repository.Records.Distinct());
        Assert.Equal(0, (await nodes.Backup.DigestAsync(0, Ended)).Items);
    }

    [Fact]
    public async Task A_damaged_call_is_refused_or_answered_and_stores_no_invalid_claim()
    {
        await using var nodes = await ClaimNodes.StartAsync(1);
        await nodes.PutAsync([1], WithActs(Claim(1)));
        var calls = nodes[1].Calls;
        var head = ClaimStatus.TryRead(await calls.Reads[ClaimMessages.Status](ClaimStatus.Request(Member(1)), Ended))!.Head;
        (BackupCall Call, ReadOnlyMemory<byte> Request)[] samples =
        [
            (calls.Reads[ClaimMessages.Status], ClaimStatus.Request(Member(1))),
            (calls.Writes[ClaimMessages.Merge], ClaimMessages.WriteEntries([new(Claim(2), default)])),
            .. Enum.GetValues<ScanKind>().Select(
                kind => (calls.Reads[ClaimMessages.Read], new ScanRequest(Member(1), kind, head, 1).Encode())),
        ];

        foreach (var (call, request) in samples)
        {
            await Assert.ThrowsAsync<BackupRefusal>(() => call(request[..^1], Ended));
            for (var at = 0; at < request.Length; at++)
            {
                var damaged = request.ToArray();
                damaged[at] ^= 0xff;
                Assert.True(await Xunit.Record.ExceptionAsync(() => call(damaged, Ended)) is null or BackupRefusal);
            }
        }

        await nodes.Backup.ExportAsync(_repository, Ended);
        Assert.All(_repository.Records, record => Assert.Null(RecordRules.Check(record)));
    }
}
