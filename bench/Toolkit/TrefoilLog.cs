using Trefoil.Hosting;

namespace Trefoil.Toolkit;

/// <summary>Trefoil.Hosting at its defaults, with a state machine that counts bytes.</summary>
internal sealed class TrefoilLog : IReplicatedLog
{
    private IReplicated<ByteCount> _machine = null!;

    public bool IsLeader => _machine.IsLeader;

    public async Task StartAsync(string folder, int port, int[] all)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddTrefoilCluster(options =>
        {
            (options.DataDir, options.Port) = (folder, port + 1);
            options.Seeds = string.Join(',', all.Select(each => $"127.0.0.1:{each + 1}"));
        }).AddRaft<ByteCount>();
        var host = builder.Build();
        await host.StartAsync();
        _machine = host.Services.GetRequiredService<IReplicated<ByteCount>>();
    }

    public Task AppendAsync(byte[] command, CancellationToken cancellation) =>
        _machine.ProposeAsync(command, cancellation);

    private sealed class ByteCount : IStateMachine
    {
        private long _bytes;

        public byte[] Apply(ReadOnlySpan<byte> command)
        {
            _bytes += command.Length;
            return [];
        }

        public byte[] Snapshot() => BitConverter.GetBytes(_bytes);

        public void Restore(ReadOnlySpan<byte> snapshot) => _bytes = BitConverter.ToInt64(snapshot);
    }
}
