using System.IO.Pipelines;

namespace Trefoil.Http;

/// <summary>Kestrel's two pipes as one stream, which does not own them.</summary>
internal sealed class DuplexPipeStream(IDuplexPipe pipe) : TransportStream
{
    private readonly Stream _input = pipe.Input.AsStream(leaveOpen: true);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _input.ReadAsync(buffer, cancellationToken);

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        await pipe.Output.WriteAsync(buffer, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        _input.Dispose();
        base.Dispose(disposing);
    }
}
