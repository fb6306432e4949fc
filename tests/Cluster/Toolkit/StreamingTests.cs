using System.Collections.Immutable;
using Trefoil.Hosting;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

public sealed class StreamingTests
{
    private const int BlobBytes = 1_000_003;

    [Fact]
    public async Task Commands_go_on_during_a_snapshot_which_a_new_member_and_a_restart_then_read()
    {
        await using var members = new Members();
        var first = await members.StartAsync(0, Blobs.Add, "Voters=1");
        await AddAsync(first, 0, 1);
        first.Hooks.Close("write");

        await AddAsync(first, 1, 18);
        await first.Hooks.ReachedAsync();
        await AddAsync(first, 18, 25);
        first.Hooks.Open();
        await first.LogsAsync("saved a snapshot of 170");

        await HasAsync(await members.StartAsync(1, Blobs.Add, "Voters=1", "Bootstrap=false"), 25);
        await first.StopAsync();
        await HasAsync(await members.StartAsync(0, Blobs.Add, "Voters=1"), 25);
    }

    private static byte[] BlobOf(int number)
    {
        var blob = new byte[BlobBytes];
        new Random(number).NextBytes(blob);
        return blob;
    }

    private static async Task AddAsync(Member member, int from, int end)
    {
        for (var number = from; number < end; number++)
        {
            await member.Get<IReplicated<Blobs>>().ProposeAsync(BlobOf(number));
        }
    }

    private static async Task HasAsync(Member member, int count)
    {
        var all = await member.Get<IReplicated<Blobs>>().ReadAsync(blobs => blobs.All);
        Assert.Equal(count, all.Count);
        Assert.All(all, (blob, number) => Assert.True(blob.AsSpan().SequenceEqual(BlobOf(number))));
    }

    private sealed class Blobs(Hooks hooks) : IStreamingStateMachine
    {
        public ImmutableList<byte[]> All { get; private set; } = [];

        public static void Add(ClusterBuilder cluster) => cluster.AddRaft<Blobs>();

        public byte[] Apply(ReadOnlySpan<byte> command)
        {
            All = All.Add(command.ToArray());
            return [];
        }

        public Action<Stream> CaptureSnapshot()
        {
            var all = All;
            return stream =>
            {
                hooks.Pass("write");
                using var writer = new BinaryWriter(stream);
                writer.Write7BitEncodedInt(all.Count);
                all.ForEach(writer.Write);
            };
        }

        public void Restore(Stream snapshot)
        {
            using var reader = new BinaryReader(snapshot);
            All = [.. Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => reader.ReadBytes(BlobBytes))];
            Assert.Equal(-1, snapshot.ReadByte());
        }
    }
}
