namespace Trefoil.KeyValue.Transport;

/// <summary>Carries the bytes of one client of an event loop. No member waits.</summary>
internal abstract class ClientChannel(int descriptor)
{
    /// <summary>The socket, which other clients may share.</summary>
    public int Descriptor => descriptor;

    /// <summary>The client will send no more. It may have only half-closed, and still read.</summary>
    public bool HasEnded { get; protected set; }

    /// <summary>A read or write has failed.</summary>
    public bool IsBroken { get; protected set; }

    /// <summary>A relaying replica has endorsed all the input so far.</summary>
    public virtual bool IsEndorsed => false;

    /// <summary>The epoll events that the client's connection is told of.</summary>
    protected int Interest { get; private set; } = LibC.EpollIn;

    public bool PollsOnlyInput => Interest == LibC.EpollIn;

    public void Poll(int interest)
    {
        if (interest != Interest)
        {
            Interest = interest;
            OnInterestChanged();
        }
    }

    /// <summary>Returns the number of bytes read, which is 0 if none are available.</summary>
    /// <remarks><paramref name="arrived"/> is their number before this channel decrypted them.</remarks>
    public abstract int Receive(Span<byte> room, out int arrived);

    /// <summary>Returns the number of bytes taken, which is 0 if there is no room. Call <see cref="Drain"/> first.
    /// </summary>
    public abstract int Send(ReadOnlyMemory<byte> bytes);

    /// <summary>Sends what it has taken and could not send before; true if nothing is left.</summary>
    public virtual bool Drain() => true;

    /// <summary>Ends the events, and tells the client.</summary>
    public abstract void Close();

    /// <summary>Called at the end of the round in which it was closed.</summary>
    public virtual void Release() { }

    protected abstract void OnInterestChanged();
}
