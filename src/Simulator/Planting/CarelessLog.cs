using Trefoil.Replication;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Planting;

/// <summary>A replica log that appends records incorrectly.</summary>
internal sealed class CarelessLog(IReplicatedLog log, Action<byte[]> taken, Func<byte[], byte[]> taking) : PassingLog(log)
{
    public override bool Append(ulong lsn, ReadOnlySpan<byte> record)
    {
        var known = base.Append(lsn, taking(record.ToArray()));
        taken(record.ToArray());
        return known;
    }
}
