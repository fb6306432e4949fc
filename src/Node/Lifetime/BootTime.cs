using Trefoil.KeyValue.Cluster;

namespace Trefoil.Node.Lifetime;

/// <summary>The lease clock as a time provider, so that the control thread and the gate use the same ticks.</summary>
internal sealed class BootTime : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => ServingGate.BootTicks();
}
