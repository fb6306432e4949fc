using Trefoil.Primitives;

namespace Trefoil.Sharding.Copies;

/// <summary>Knows which ranges of one data model a node lacks, and how far their copy is. One owner.</summary>
/// <remarks>
/// A node lacks a range that it joins, and one in which a comparison has found it far behind. After a start it cannot
/// tell until it has compared them all. Items are records of claims, or values of points.
/// </remarks>
/// <param name="model">See <see cref="CopyProgress.Model"/>.</param>
internal sealed class RangeRefill(string model)
{
    /// <summary>A node that lacks so many items of a range is far behind, however many it has.</summary>
    public const int ManyItems = 4096;

    private readonly SortedDictionary<ulong, (NodeId Source, long Items)> _behind = [];
    private readonly SortedDictionary<ulong, long> _missing = []; // items by range, since the refill began
    private SortedSet<ulong> _owned = [];
    private SortedSet<ulong> _joining = [];
    private RateMeter _rate = new();
    private long _items;
    private long _bytes;
    private bool _isChecked;
    private string? _failure;

    /// <summary>A comparison has found a range far behind, and none has made up for it.</summary>
    public bool IsBehind => _behind.Count > 0;

    /// <summary>This node is known to lack a range.</summary>
    public bool IsShort => IsBehind || _joining.Count > 0;

    /// <summary>This node is not known to have all its ranges.</summary>
    public bool IsLacking => IsShort || !_isChecked;

    /// <summary>A range that this node joins has no complete copy on a running node.</summary>
    public bool LacksSource { get; set; }

    /// <summary>Takes in this node's ranges, those among them that it does not serve yet, and the members.</summary>
    public void Follow(IEnumerable<ulong> owned, IEnumerable<ulong> joining, Func<NodeId, bool> isMember)
    {
        (_owned, _joining) = ([.. owned], [.. joining]);
        foreach (var (range, (source, _)) in _behind.ToList())
        {
            if (!_owned.Contains(range) || !isMember(source))
            {
                _behind.Remove(range);
            }
        }
    }

    /// <summary>Each range has been compared since the start, with the owners that answer.</summary>
    public void Checked() => _isChecked = true;

    /// <summary>Another owner has far more items of a range than this node. It may be told again.</summary>
    public void Lacks(ulong range, NodeId source, long there, long here)
    {
        if (!_owned.Contains(range))
        {
            return;
        }

        _missing.TryAdd(range, there - here);
        if (!_behind.TryGetValue(range, out var known) || known.Items < there)
        {
            _behind[range] = (source, there);
        }
    }

    /// <summary>This node has all that another owner had of a range, which was so many items.</summary>
    /// <remarks>Agreeing with an owner that has just as little makes no copy complete.</remarks>
    public void Compared(ulong range, NodeId source, long there)
    {
        if (!_behind.TryGetValue(range, out var known))
        {
            return;
        }

        var hadAboutAsMany = known.Items - there < Math.Min(ManyItems, there);
        if (known.Source == source || hadAboutAsMany)
        {
            _behind.Remove(range);
        }
    }

    /// <summary>A comparison has made a step, which may have stored something.</summary>
    public void Advanced(long items, long bytes) => (_items, _bytes, _failure) = (_items + items, _bytes + bytes, null);

    public void Failed(string peer, string reason) => _failure =
        $"The copy from {peer} failed: {reason.TrimEnd('.')}. "
        + "This node keeps trying; check that node and the link to it.";

    /// <summary>Call it several times a second while the node <see cref="IsLacking"/>, and once after that.</summary>
    public void Tick(TimeSpan now)
    {
        if (IsLacking)
        {
            _rate.Read(now, _bytes);
            return;
        }

        _missing.Clear();
        (_items, _bytes, _failure, _rate) = (0, 0, null, new RateMeter());
    }

    /// <summary>Null unless the node <see cref="IsLacking"/>.</summary>
    public CopyProgress? Progress()
    {
        if (!IsLacking)
        {
            return null;
        }

        var lacking = _joining.Union(_behind.Keys).ToList();
        var step = lacking.Count > 0
            ? $"copying {lacking.Count} of {_owned.Count} ranges"
            : "comparing with the other owners";
        var obstacle = _rate.PerSecond > 0 ? null
            : LacksSource ? "No running node has a complete copy. Start the nodes that are down."
            : _failure;
        return new CopyProgress(model, step, _bytes, EstimateBytes(lacking), _rate.PerSecond, obstacle);
    }

    /// <summary>Ranges that were not compared yet count as the average, and items as those that have arrived.</summary>
    private long EstimateBytes(List<ulong> lacking)
    {
        if (_items == 0 || _missing.Count == 0)
        {
            return 0;
        }

        var items = _missing.Values.Average() * _missing.Keys.Union(lacking).Count();
        return Math.Max(_bytes, (long)(items * _bytes / _items));
    }
}
