using Trefoil.Assertions.Records;
using Trefoil.Assertions.Sync;
using Trefoil.Backup.Models;
using Trefoil.Replication.Merkle;

namespace Trefoil.Backup.Claims;

/// <summary>Sums the digests that anti-entropy uses, of records that come grouped by assertion.</summary>
internal sealed class ClaimDigest
{
    private readonly RecordDigests _digests = new();
    private ClaimRecords _open = new();
    private SetDigest _sum;
    private long _claims;

    public void Add(Record record)
    {
        if (_open.Ordered is [var first, ..] && first.Id != record.Id)
        {
            Close();
        }

        _open.Add(record);
    }

    public ModelDigest End()
    {
        Close();
        return new ModelDigest(_claims, new UInt128(_sum.A, _sum.B));
    }

    private void Close()
    {
        foreach (var record in _open.Ordered)
        {
            _sum += _digests.Of(record);
            _claims += record is Record.Claim { Body.IsEmpty: false } ? 1 : 0;
        }

        _open = new();
    }
}
