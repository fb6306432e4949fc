using Trefoil.KeyValue.Blocking;

namespace Trefoil.KeyValue.Migration;

/// <summary>State shared by all MIGRATE commands of a server.</summary>
internal sealed class Migrations(TimeProvider time) : IDisposable
{
    /// <summary>Keys being moved. Commands on them wait.</summary>
    public KeysInFlight InFlight { get; } = new();

    /// <summary>Idle open connections to targets.</summary>
    public TargetLinks Links { get; } = new(time);

    public void Dispose() => Links.Dispose();
}
