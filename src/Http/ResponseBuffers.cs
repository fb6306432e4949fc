using System.Buffers;
using Microsoft.AspNetCore.Connections.Features;

namespace Trefoil.Http;

/// <summary>The shared memory pool with a minimum size, for the buffers that Kestrel rents itself.</summary>
/// <remarks>
/// Before a response starts and after it is aborted, Kestrel passes a writer's size hint straight to the pool. For the
/// hint 0 the shared pool returns an empty buffer, which breaks the contract of <see cref="IBufferWriter{T}"/>.
/// </remarks>
internal sealed class ResponseBuffers : MemoryPool<byte>, IMemoryPoolFeature
{
    private const int MinBufferSize = 4096;

    public static ResponseBuffers Instance { get; } = new();

    public MemoryPool<byte> MemoryPool => this;

    public override int MaxBufferSize => Shared.MaxBufferSize;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) =>
        Shared.Rent(Math.Max(minBufferSize, MinBufferSize));

    protected override void Dispose(bool disposing)
    {
    }
}
