using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Relay;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.KeyValue.Relay;

/// <summary>Two ends of a shared connection, without sockets.</summary>
public sealed class MultiplexerTests : IDisposable
{
    private readonly List<MuxStream> _accepted = [];
    private readonly Multiplexer _relay = new();
    private readonly Multiplexer _primary;

    public MultiplexerTests() => _primary = new(new(_accepted.Add, _ => false));

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    public void Dispose()
    {
        _relay.Dispose();
        _primary.Dispose();
    }

    /// <summary>An end acts only after it was told of a change, so a lost notice leaves a transfer unfinished.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void Every_stream_arrives_whole_however_the_bytes_are_cut_and_whoever_stalls_or_leaves(int seed)
    {
        var random = new Prng((ulong)seed);
        var opened = Enumerable.Range(0, 12).Select(_ => _relay.Open()).ToList();
        Carry(_relay, _primary);
        var pairs = opened.Zip(_accepted, (near, far) => (Near: new End(near, random), Far: new End(far, random))).ToList();
        var (stalled, leaving, others) = (pairs[0], pairs[1], pairs[2..]);

        for (var step = 0; step < 200_000 && !others.TrueForAll(pair => pair.Near.IsDone && pair.Far.IsDone); step++)
        {
            var (near, far) = pairs[random.Below(pairs.Count)];
            var end = random.Chance(0.5) ? near : far;
            if (step == 300)
            {
                leaving.Near.Stream.Dispose();
            }

            if (end != stalled.Near)
            {
                end.Step();
            }

            var most = 1 + random.Below(random.Chance(0.5) ? 2 * Multiplexer.HeaderBytes : 30_000);
            Carry(end == near ? _relay : _primary, end == near ? _primary : _relay, most);
        }

        Assert.All(others, pair => Assert.True(pair.Near.IsDone && pair.Far.IsDone, "a transfer is stuck"));
        Assert.All(others, pair => Assert.True(pair.Near.Got.SequenceEqual(pair.Far.Data)));
        Assert.All(others, pair => Assert.True(pair.Far.Got.SequenceEqual(pair.Near.Data)));
        Assert.InRange(stalled.Far.Sent, 0, MuxStream.WindowBytes);
        Assert.True(leaving.Far.Stream.IsClosed);
        Assert.True(leaving.Far.Got.SequenceEqual(leaving.Near.Data.Take(leaving.Far.Got.Count)));
    }

    [Fact]
    public void A_congested_connection_holds_little_for_each_stream_and_still_takes_a_short_request()
    {
        var large = new byte[1 << 20];
        var streams = Enumerable.Range(0, 100).Select(_ => _relay.Open()).ToList();
        foreach (var stream in streams)
        {
            while (stream.Write(large) > 0)
            {
            }
        }

        var share = Multiplexer.ShareBytes + (3 * Multiplexer.HeaderBytes);
        Assert.InRange(_relay.Output.Length, Multiplexer.CongestedBytes, Multiplexer.CongestedBytes + (100 * share));
        Assert.Equal(6, _relay.Open().Write("PING\r\n"u8));
    }

    [Fact]
    public void What_was_sent_before_a_close_or_the_connections_end_can_still_be_read()
    {
        var (closed, cut) = (_relay.Open(), _relay.Open());
        closed.Write("one"u8);
        closed.Dispose();
        cut.Write("other"u8);
        Carry(_relay, _primary);

        _primary.Dispose();

        Assert.Equal([3, 5], _accepted.Select(stream => stream.Read(new byte[10])));
        Assert.All(_accepted, stream => Assert.True(stream.IsAtEnd && stream.IsClosed));
    }

    [Theory]
    [InlineData("0100000000000000", "unexpected frame")] // opened twice
    [InlineData("0100000000000009", "unexpected frame")]
    [InlineData("0100000001000002", "credit for more")]
    [InlineData("0100000000000003" + "0100000001000001" + "78", "beyond its window or its end")]
    public void A_frame_that_breaks_the_protocol_is_refused(string frames, string reason)
    {
        _relay.Open();
        Carry(_relay, _primary);

        var error = Assert.Throws<InvalidDataException>(() => _primary.Receive(Convert.FromHexString(frames)));

        Assert.Contains(reason, error.Message);
    }

    [Fact]
    public void Data_beyond_the_window_is_refused()
    {
        _relay.Open().Write(new byte[MuxStream.WindowBytes]);
        Carry(_relay, _primary);

        Assert.Throws<InvalidDataException>(() => _primary.Receive(Convert.FromHexString("010000000100000178")));
    }

    [Fact]
    public void Only_an_accepted_endorsement_counts_and_only_for_the_data_before_it()
    {
        MuxStream? accepted = null;
        using var primary = new Multiplexer(
            new(stream => accepted = stream, endorsement => endorsement == new Endorsement(7, 0xABCDEF)));
        var client = _relay.Open();

        Assert.Equal([false, true, false], [Send(new(6, 0xABCDEF)), Send(new(7, 0xABCDEF)), Send(null)]);

        bool Send(Endorsement? endorsement)
        {
            client.Write("GET k\r\n"u8);
            if (endorsement is { } given)
            {
                _relay.Endorse(given);
            }

            Carry(_relay, primary);
            return accepted!.IsEndorsed;
        }
    }

    [Fact]
    public void A_peer_that_keeps_asking_and_never_reads_is_refused()
    {
        using var answering = new Multiplexer(new(
            stream =>
            {
                stream.Write(new byte[1000]);
                stream.Dispose();
            },
            _ => false));

        Assert.Throws<InvalidDataException>(() =>
        {
            for (var i = 0; i < 2000; i++)
            {
                _relay.Open().Dispose();
                Carry(_relay, answering);
            }
        });
    }

    private static void Carry(Multiplexer from, Multiplexer to, int most = int.MaxValue)
    {
        var count = Math.Min(most, from.Output.Length);
        to.Receive(from.Output.Span[..count]);
        from.Sent(count);
    }

    private sealed class End
    {
        private readonly Prng _random;
        private bool _mayRead = true;
        private bool _mayWrite = true;

        public End(MuxStream stream, Prng random)
        {
            (Stream, _random) = (stream, random);
            Data = [.. Enumerable.Range(0, 1 + random.Below(3 * MuxStream.WindowBytes)).Select(_ => (byte)random.Next())];
            stream.Changed = () => _mayRead = _mayWrite = true;
        }

        public MuxStream Stream { get; }

        public byte[] Data { get; }

        public List<byte> Got { get; } = [];

        public int Sent { get; private set; }

        public bool IsDone => Sent == Data.Length && Stream.IsAtEnd;

        public void Step()
        {
            if (_mayRead)
            {
                var buffer = new byte[1 + _random.Below(20_000)];
                var count = Stream.Read(buffer);
                Got.AddRange(buffer.AsSpan(0, count));
                _mayRead = count > 0;
            }

            if (_mayWrite && Sent < Data.Length)
            {
                var count = Stream.Write(Data.AsSpan(Sent, Math.Min(Data.Length - Sent, 1 + _random.Below(100_000))));
                Sent += count;
                _mayWrite = count > 0;
            }

            if (Sent == Data.Length)
            {
                Stream.EndOutput();
            }
        }
    }
}
