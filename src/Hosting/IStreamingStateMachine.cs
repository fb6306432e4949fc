namespace Trefoil.Hosting;

/// <summary>A state machine whose snapshots are streams, which are written while commands go on.</summary>
/// <remarks>The bytes are those of <see cref="IStateMachine.Snapshot"/>, so an application can change from one
/// interface to the other.</remarks>
public interface IStreamingStateMachine : IStateMachine
{
    /// <summary>Quickly fixes the present state, for example by keeping an immutable collection.</summary>
    /// <returns>Writes that state. It runs on another thread, beside later commands and reads, but never beside another
    /// snapshot or a restore.</returns>
    Action<Stream> CaptureSnapshot();

    /// <summary>Replaces the whole state with one that was written, on any process. The stream cannot seek.</summary>
    void Restore(Stream snapshot);

    /// <inheritdoc/>
    byte[] IStateMachine.Snapshot()
    {
        using var bytes = new MemoryStream();
        CaptureSnapshot()(bytes);
        return bytes.ToArray();
    }

    /// <inheritdoc/>
    void IStateMachine.Restore(ReadOnlySpan<byte> snapshot)
    {
        using var bytes = new MemoryStream(snapshot.ToArray());
        Restore(bytes);
    }
}
