using Trefoil.Backup;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Backup.Keys;

/// <summary>Backups and archives of logs in which RENAME and MOVE name only their keys.</summary>
public sealed class MovedValueTests
{
    private const string PartOfB = "03072", PartOfA = "15360";

    private static readonly TimeSpan LongAfterExport = TimeSpan.FromHours(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [Slow]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public async Task Any_moves_during_and_after_a_backup_are_restored_to_each_time(ulong seed)
    {
        using LoneKeys source = new(standalone: true), target = new(standalone: true);
        using var backup = new StoredKeys();
        var (random, during, after) = (new Prng(seed), new List<string>(), new List<(long Ms, string Contents)>());
        source.Node.Keys.SliceLimits = SliceLimits.Default with { LargeBytes = 16 };
        await backup.ArchiveAsync(source.Link.Model);
        source.Link.Before = _ =>
        {
            Change(source, random);
            during.Add(source.Everything());
        };
        await source.Link.Model.ExportAsync(backup, Token);
        source.Link.Before = _ => { };
        source.Clock.Advance(LongAfterExport);
        for (var turn = 0; turn < 120; turn++)
        {
            after.Add((turn == 70 ? source.Do("FLUSHALL") : Change(source, random), source.Everything()));
        }

        await backup.ArchiveAsync(source.Link.Model);

        await target.RestoreAsync(backup);
        Assert.Contains(target.Everything(), during);
        foreach (var (ms, contents) in after.Chunk(30).Select(some => some[^1]))
        {
            target.Do("FLUSHALL");
            await target.RestoreAsync(backup, ms);
            Assert.Equal(contents, target.Everything());
        }
    }

    [Fact]
    public async Task The_archive_has_only_the_keys_of_a_move_and_a_sharded_target_gets_the_value()
    {
        using LoneKeys source = new(standalone: true), sharded = new();
        Fill(source, "a");
        using var backup = await source.BackUpAsync();
        source.Clock.Advance(LongAfterExport);
        var untilMs = "RPUSH a x; RENAME a b; LPOP b; MOVE b 3; SELECT 3; MOVE b 0; SELECT 0; RENAME b a; RENAME a c"
            .Split("; ").Max(command => source.Do(command.Split(' ')));
        await backup.ArchiveAsync(source.Link.Model);

        await sharded.RestoreAsync(backup, untilMs);

        Assert.InRange(backup.Changes.Sum(change => change.Length), 1, 1000);
        Assert.Equal(source.Everything(), sharded.Everything());
    }

    /// <summary>The slot of <c>b</c> is copied early, and that of <c>a</c> late.</summary>
    [Theory]
    [InlineData("a", "b", false)]
    [InlineData("b", "a", false)]
    [InlineData("b", "a", true)]
    public async Task A_move_between_the_copies_of_its_tables_is_restored(string from, string to, bool stalls)
    {
        using LoneKeys source = new(standalone: true), target = new(standalone: true);
        using var backup = new StoredKeys();

        await ExportAcrossMoveAsync(source, backup, from, to, stalls);

        await target.RestoreAsync(backup);
        Assert.Equal(source.Everything(), target.Everything());
    }

    [Fact]
    public async Task A_backup_that_has_missed_a_moved_value_fails()
    {
        using var source = new LoneKeys(standalone: true);
        using var backup = new StoredKeys();

        var failure = await Assert.ThrowsAsync<BackupFailure>(
            () => ExportAcrossMoveAsync(source, backup, "a", "b", stalls: true));

        Assert.Contains("Run it again", failure.Message, StringComparison.Ordinal);
    }

    private static async Task ExportAcrossMoveAsync(LoneKeys source, StoredKeys backup, string from, string to, bool stalls)
    {
        Fill(source, from);
        var isMoved = false;
        backup.Beginning = part => Assert.True(part != PartOfA || SpinWait.SpinUntil(HasCopiedB, TimeSpan.FromMinutes(1)));
        source.Link.Before = _ =>
        {
            if (!isMoved && HasCopiedB())
            {
                source.Clock.Advance(stalls ? LongAfterExport : default);
                source.Do("RENAME", from, to);
                isMoved = true;
            }
        };
        await source.Link.Model.ExportAsync(backup, Token);
        Assert.True(isMoved);

        bool HasCopiedB() => backup.Parts.Any(part => part.Name == PartOfB && !part.Note.IsEmpty);
    }

    private static void Fill(LoneKeys node, string key) =>
        node.Do(["RPUSH", key, .. Enumerable.Range(0, 100).Select(at => $"{at}".PadRight(1000))]);

    private static long Change(LoneKeys node, Prng random)
    {
        node.Do("MULTI");
        for (var commands = 0; commands < 4; commands++)
        {
            var (key, other) = ($"key{random.Below(8)}", $"key{random.Below(8)}");
            node.Do("RPUSH", key, $"{random.Next()}");
            node.Do(random.Below(8) switch
            {
                0 => ["SELECT", $"{random.Below(3)}"],
                1 => ["MOVE", key, "3"],
                2 => ["SWAPDB", $"{random.Below(4)}", $"{random.Below(3)}"],
                _ => ["RENAME", key, other],
            });
        }

        return node.Do("EXEC");
    }
}
