namespace Trefoil.Replication;

/// <summary>How many bytes may be on their way to a member that is regaining its copy.</summary>
/// <remarks>As in TCP Vegas, the window grows while round trips stay short, and shrinks when they show a queue. So a
/// copy uses the whole link, but clients' writes wait little behind it, and a slow link causes no retransmission.</remarks>
internal sealed class SendWindow(ReplicationConfig config)
{
    /// <summary>It shrinks below this only on a slow link, not for a busy processor.</summary>
    private const int UsualBytes = 128 << 10;

    private const int LeastBytes = 8 << 10;
    private const int MessagesPerWindow = 4;

    private static readonly TimeSpan SlowLinkDelay = TimeSpan.FromMilliseconds(100);

    private TimeSpan _shortest = TimeSpan.MaxValue;

    public int Bytes { get; private set; } = Math.Min(LeastBytes, config.WindowBytes);

    public int MessageBytes => Math.Min(Math.Max(Bytes, LeastBytes) / MessagesPerWindow, config.MaxMessageBytes);

    /// <summary>A message has been acknowledged. It may have waited in queues for <paramref name="allowance"/>.</summary>
    public void Acknowledged(int bytes, TimeSpan roundTrip, TimeSpan allowance)
    {
        _shortest = roundTrip < _shortest ? roundTrip : _shortest;
        var hasQueued = roundTrip > (1.5 * _shortest) + (Bytes > UsualBytes ? allowance : SlowLinkDelay);
        var step = hasQueued ? -bytes / 4 : bytes / 4;
        Bytes = Math.Min(Math.Max(Bytes + step, LeastBytes), config.WindowBytes);
    }
}
