using System.Text;
using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Backup;

public sealed class RepositoryFormatTests
{
    private readonly BackupBench _bench = new();

    [Fact]
    public async Task The_names_the_manifest_and_the_segments_keep_their_format()
    {
        _bench.Store.Objects[Layout.Identity + new string('1', 32)] = [];
        await FillAsync();

        Golden.Check("backup", "repository", string.Concat(_bench.Store.Names("").Select(name =>
        {
            var stored = _bench.Store.Objects[name];
            var content = name.Split('/')[0] is "chunks" or "archive" ? Envelope.Open(stored, name) : stored;
            return $"{name}\n{string.Concat(content.Select(b => b is >= 32 and < 127 ? $"{(char)b}" : $"<{b:x2}>"))}\n";
        })));
    }

    [Fact]
    public async Task Any_flipped_bit_or_cut_is_damage()
    {
        await FillAsync();
        var manifest = _bench.Store.Objects[_bench.Store.Names("backups/")[0]][..^1];
        var segment = _bench.Store.Objects[_bench.Store.Names("archive/")[1]];

        Assert.All(Mutations(manifest), bytes => Assert.True(Faults.IsDamage(Assert.Throws<BackupFailure>(() => Manifest.Decode(bytes, "m")))));
        Assert.All(Mutations(segment), bytes => Assert.True(Faults.IsDamage(Assert.Throws<BackupFailure>(() => Segment.Decode(bytes, "s")))));

        static IEnumerable<byte[]> Mutations(byte[] bytes) => Enumerable.Range(0, bytes.Length)
            .SelectMany(
                at => new[] { bytes[..at], [.. bytes[..at], (byte)(bytes[at] ^ (1 << (at % 8))), .. bytes[(at + 1)..]] });
    }

    [Theory]
    [InlineData("""{"format":2}""", "has format 2, which this release does not support")]
    [InlineData("""{"format":1}""", "is damaged")]
    [InlineData("[]", "is damaged")]
    public void A_manifest_with_a_right_checksum_and_unknown_content_is_refused(string body, string expected)
    {
        var stored = $$"""{"checksum":"{{Envelope.HashOf(Encoding.UTF8.GetBytes(body))}}","manifest":{{body}}}""";

        Assert.Contains(
            expected, Assert.Throws<BackupFailure>(() => Manifest.Decode(Encoding.UTF8.GetBytes(stored), "m")).Message);
    }

    [Fact]
    public async Task An_archiver_does_not_write_after_a_segment_of_a_newer_format()
    {
        await FillAsync();
        _bench.Store.Objects[Layout.Segment(_bench.Source.Id, 3)] = [2, .. Trefoil.Primitives.Blake3.Hash([2])];

        var run = ArchiveRun.RunAsync(_bench.Repository, _bench.Source.Backup, new(), BackupBench.Cancellation);

        Assert.Contains("000000000003 has format 2", await BackupBench.FailureAsync(run));
    }

    [Fact]
    public async Task An_intact_object_in_the_wrong_place_is_damage()
    {
        await FillAsync();
        var other = new BackupBench();
        other.Pass();
        other.Source.Keys.Fill(2);
        await other.ArchiveAsync();
        await other.CreateAsync();
        _bench.Store.Objects[_bench.Store.Names("archive/")[0]] = other.Store.Objects[other.Store.Names("archive/")[0]];
        _bench.Store.Objects[_bench.Store.Names("chunks/")[0]] = other.Store.Objects[other.Store.Names("chunks/")[0]];

        Assert.Collection(
            await _bench.ProblemsAsync(),
            problem => Assert.Contains("it holds another chunk", problem),
            problem => Assert.Contains("does not continue the segment before it", problem));
    }

    [Fact]
    public async Task The_newest_segment_is_found_in_the_last_block_and_also_without_its_marker()
    {
        var id = _bench.Source.Id;
        var buffer = new ArchiveBuffer(id, 997, [], new(null));
        await _bench.Source.TopologyAsync(BackupBench.Cancellation);
        for (var count = 0; count < 5; count++)
        {
            buffer.Seal(isStop: true);
        }

        await new SegmentWriter(_bench.Repository, _bench.Source.Backup.Clock, buffer, new(), null, null)
            .FlushAsync(BackupBench.Cancellation);
        List<string> steps = [];
        _bench.Store.Hook = step => Task.Run(() => steps.Add(step));
        var archive = new ClusterArchive(_bench.Repository, id);

        Assert.Equal(1002, await archive.NewestAsync(BackupBench.Cancellation));
        Assert.Equal([$"list index/{id}/", $"list archive/{id}/000000001/"], steps.Where(step => step[0] == 'l'));
        _bench.Store.Damage(Layout.Marker(id, 1), "missing");
        Assert.Equal(1002, await archive.NewestAsync(BackupBench.Cancellation));
    }

    private async Task FillAsync()
    {
        _bench.Source.Keys.Fill(2, bytes: 130);
        _bench.Source.Points.Set("p", "1");
        await _bench.ArchiveAsync();
        await _bench.CreateAsync();
        await _bench.WriteAsync("1");
    }
}
