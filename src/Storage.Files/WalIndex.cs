namespace Trefoil.Storage.Files;

/// <summary>A sparse index of one segment, which knows where its groups void earlier records.</summary>
internal sealed class WalIndex
{
    public const int Spacing = 64 << 10;

    private readonly List<(ulong First, long Offset, bool Truncates)> _groups = [];
    private ulong _next;

    /// <summary>The offset of the first group that was not added yet.</summary>
    public long End { get; private set; } = SegmentHeader.Size;

    public void Add(GroupHeader header)
    {
        var truncates = header.First < _next;
        if (truncates)
        {
            _groups.RemoveAll(group => group.First >= header.First);
        }

        if (truncates || _groups.Count == 0 || End - _groups[^1].Offset >= Spacing)
        {
            _groups.Add((header.First, End, truncates));
        }

        _next = header.First + (ulong)header.Count;
        End += GroupHeader.Size + header.BodyLength;
    }

    /// <summary>Where to start reading for a record, and the last record that is valid from there on.</summary>
    public (long Offset, ulong Last) Find(ulong lsn)
    {
        var start = _groups.FindLastIndex(group => group.First <= lsn);
        var cut = _groups.FindIndex(start + 1, group => group.Truncates);
        return (_groups[start].Offset, cut < 0 ? ulong.MaxValue : _groups[cut].First - 1);
    }
}
