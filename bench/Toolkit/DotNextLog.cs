using System.Net;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Trefoil.Toolkit;

/// <summary>DotNext.Net.Cluster over TCP at its defaults, which flush before they acknowledge.</summary>
internal sealed class DotNextLog : IReplicatedLog, IDisposable
{
    private RaftCluster _cluster = null!;

    public bool IsLeader => _cluster.Leader is { IsRemote: false };

    public async Task StartAsync(string folder, int port, int[] all)
    {
        var configuration = new RaftCluster.TcpConfiguration(new(IPAddress.Loopback, port + 1))
        {
            ConfigurationStorage = null,
            ColdStart = false,
        };
        var members = ((InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!)
            .CreateInitialConfigurationBuilder();
        Array.ForEach(all, each => members.Add(new IPEndPoint(IPAddress.Loopback, each + 1)));
        members.Build();
        var machine = new ByteCount(new(Path.Combine(folder, "snapshots")));
        await machine.RestoreAsync();
        var options = new WriteAheadLog.Options { Location = Path.Combine(folder, "wal") };
        _cluster = new(configuration) { AuditTrail = new WriteAheadLog(options, machine) };
        await _cluster.StartAsync();
    }

    public async Task AppendAsync(byte[] command, CancellationToken cancellation) =>
        await _cluster.ReplicateAsync((ReadOnlyMemory<byte>)command, token: cancellation);

    public void Dispose() => _cluster.Dispose();

    private sealed class ByteCount(DirectoryInfo folder) : SimpleStateMachine(folder)
    {
        private const int SnapshotEvery = 100_000;

        private long _bytes;

        protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
        {
            _bytes += entry.Length ?? 0;
            return new(entry.Index % SnapshotEvery == 0);
        }

        protected override ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token) =>
            writer.WriteLittleEndianAsync(_bytes, token);

        protected override async ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token) =>
            _bytes = BitConverter.ToInt64(await File.ReadAllBytesAsync(snapshotFile.FullName, token));
    }
}
