using Trefoil.Http;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Gateway.Keys;

/// <summary>Spreads relayed clients over a few shared connections, because one thread at a time reads each.</summary>
internal sealed class PrimaryDialers : IDisposable
{
    private readonly MuxDialer[] _dialers = new MuxDialer[CommandThreads.DefaultFor(Environment.ProcessorCount)];
    private uint _turn;

    public PrimaryDialers(TlsDialer? tls, TimeProvider time)
    {
        for (var i = 0; i < _dialers.Length; i++)
        {
            _dialers[i] = new(DialOwn, time);
        }

        IRelaySocket? DialOwn(HostPort _) =>
            Descriptors.MayConnect() ? new TcpRelaySocket(time, tls, connector: null) : null;
    }

    public IRelaySocket? Dial(HostPort address) =>
        _dialers[Interlocked.Increment(ref _turn) % _dialers.Length].Dial(address);

    public void Dispose() => Array.ForEach(_dialers, static dialer => dialer.Dispose());
}
