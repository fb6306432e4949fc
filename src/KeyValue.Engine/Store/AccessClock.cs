using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Interprets the 24 bits of access data per key: last access time or access frequency (Redis' LRU and LFU
/// fields).</summary>
/// <remarks>LRU stores seconds modulo 2²⁴ (194 days). LFU stores the minute of the last change in 16 bits, and an 8-bit
/// counter that grows logarithmically with accesses and drops by one every <see cref="DecayMinutes"/> (Morris 1978, as
/// in Redis). After a switch of mode, a key's bits are misinterpreted until its next access, as in Redis. The clock is
/// read under any slot's lock and advanced by the server's tick; a slightly stale value is harmless.</remarks>
internal sealed class AccessClock
{
    /// <summary>A new key's counter. It gives the key a chance to be accessed again before eviction.</summary>
    public const int InitialFrequency = 5;

    private const uint Mask = 0xFFFFFF;
    private const long MaxSeconds = Mask;
    private uint _seconds;
    private uint _minutes;
    private uint _random = 0x9E3779B9;

    /// <summary>Whether to track frequency (LFU) instead of recency (LRU).</summary>
    public bool CountsAccesses { get; set; }

    /// <summary>Whether eviction uses the clock. If so, snapshots store it.</summary>
    public bool IsUsed { get; set; }

    /// <summary><c>lfu-log-factor</c>. At 10, the counter's maximum of 255 means a million accesses.</summary>
    public int LogFactor { get; set; } = 10;

    /// <summary>Idle minutes per decrement of the counter; 0 disables decay (<c>lfu-decay-time</c>).</summary>
    public int DecayMinutes { get; set; } = 1;

    /// <summary>The clock value for a key created now.</summary>
    public uint Initial => CountsAccesses ? (_minutes << 8) | InitialFrequency : _seconds;

    /// <summary>Sets the time, in Unix milliseconds.</summary>
    public void Advance(long nowMs)
    {
        _seconds = (uint)(nowMs / 1000) & Mask;
        _minutes = (uint)(nowMs / 60_000) & 0xFFFF;
    }

    public void AdvanceTo(AccessClock other) => (_seconds, _minutes) = (other._seconds, other._minutes);

    public void Touch(Entry entry)
    {
        var before = entry.Clock;
        var after = CountsAccesses ? Count(before) : _seconds;
        if (before != after)
        {
            entry.Clock = after;
        }
    }

    /// <summary>Seconds since the last access. LRU mode only.</summary>
    public long IdleSeconds(uint clock) => _seconds >= clock ? _seconds - clock : _seconds + (MaxSeconds - clock);

    /// <summary>The counter (0..255) after decay. LFU mode only.</summary>
    public int Frequency(uint clock)
    {
        var then = clock >> 8;
        var counter = (int)(clock & 0xFF);
        var elapsed = _minutes >= then ? _minutes - then : 0xFFFF - then + _minutes;
        return DecayMinutes == 0 ? counter : (int)Math.Max(0, counter - (elapsed / DecayMinutes));
    }

    /// <summary>The clock value for a key last accessed this many seconds ago.</summary>
    public uint IdleSince(long seconds)
    {
        var then = _seconds - seconds;
        return (uint)(then < 0 ? (_seconds + (MaxSeconds / 2)) % MaxSeconds : then);
    }

    /// <summary>The clock of a key with this counter (0..255) now.</summary>
    public uint WithFrequency(int counter) => (_minutes << 8) | (uint)counter;

    private uint Count(uint clock)
    {
        var counter = Frequency(clock);
        var above = Math.Max(0, counter - InitialFrequency);
        if (counter < 255 && Draw() < 1.0 / ((above * (double)LogFactor) + 1))
        {
            counter++;
        }

        return (_minutes << 8) | (uint)counter;
    }

    /// <summary>A random number from 0 to 1, by xorshift (Marsaglia 2003). Concurrent slots may draw the same number,
    /// which is harmless.</summary>
    private double Draw()
    {
        var next = _random;
        next ^= next << 13;
        next ^= next >> 17;
        next ^= next << 5;
        _random = next;
        return next * (1.0 / uint.MaxValue);
    }
}
