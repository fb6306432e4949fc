using System.Collections.Concurrent;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Stores the <see cref="TagIndex"/> of every measurement. One thread adds, any thread reads.</summary>
/// <remarks>
/// A node is a name and a list. A measurement's root lists its series, and the node after it lists its tag keys. A key
/// lists its values, and a value its series. Names are parts of the key of the first series that had them.
/// </remarks>
internal sealed class TagTree
{
    /// <summary>The root of a measurement without series. It and the node after it list nothing.</summary>
    public const int None = 0;

    /// <summary>A shorter list is sorted for each query.</summary>
    private const int FewestRemembered = 64;

    private readonly PagedList<Node> _nodes = new(pageBits: 10);
    private readonly PostingLists _lists = new();
    private readonly OrdinalTable _byName = new();
    private readonly ConcurrentDictionary<int, int[]> _sorted = new(concurrencyLevel: 1, capacity: 1);

    public TagTree(SeriesPages pages)
    {
        Pages = pages;
        _nodes.Extend(2);
    }

    public SeriesPages Pages { get; }

    /// <summary>Its memory, see <see cref="CatalogCost"/>; for the writer.</summary>
    public long Bytes { get; private set; }

    public static int KeysOf(int root) => root + 1;

    public ReadOnlySpan<byte> NameOf(int node) => Pages.Keys[_nodes[node].Name];

    public PostingLists.Cursor ListOf(int node) => _lists.Read(ref _nodes[node].List);

    /// <summary>The child of a node that has this name; <see cref="None"/> if there is none.</summary>
    public int Find(int parent, ReadOnlySpan<byte> name)
    {
        foreach (var node in _byName.Find(HashOf(parent, name)))
        {
            if (_nodes[node].Parent == parent && NameOf(node).SequenceEqual(name))
            {
                return node;
            }
        }

        return None;
    }

    public int AddRoot()
    {
        Bytes += CatalogCost.Index;
        return _nodes.Extend(2);
    }

    /// <summary>Lists a series under its tags. Returns the most values that one of its tag keys has.</summary>
    public int Add(int root, int series)
    {
        var (place, mostValues) = (Pages.OwnStateOf(series).Key, 0);
        var whole = Pages.Keys[place];
        for (var tags = new TagReader(whole); tags.MoveNext();)
        {
            var key = Take(KeysOf(root), tags.Key, whole, place);
            List(Take(key, tags.Value, whole, place), series);
            mostValues = Math.Max(mostValues, _nodes[key].List.Count);
        }

        List(root, series);
        return mostValues;
    }

    /// <summary>A node's list sorted, always by the same order. Only what came since last time is sorted.</summary>
    public int[] Sorted(int node, Comparison<int> order)
    {
        var (list, known) = (ListOf(node), _sorted.GetValueOrDefault(node, []));
        if (known.Length >= list.Count)
        {
            return known;
        }

        var all = list.ToArray();
        var added = all.AsSpan(known.Length);
        added.Sort(order);

        // Merged in place: the new ones are at the end, ahead of what is written.
        for (var (at, i, j) = (0, 0, 0); i < known.Length; at++)
        {
            all[at] = j == added.Length || order(known[i], added[j]) <= 0 ? known[i++] : added[j++];
        }

        return all.Length < FewestRemembered ? all : _sorted[node] = all;
    }

    private static ulong HashOf(int parent, ReadOnlySpan<byte> name) => Hash64.Of(name) + (uint)parent;

    /// <summary>The child with a name that is part of the key <paramref name="whole"/>. A new one is added.</summary>
    private int Take(int parent, ReadOnlySpan<byte> name, ReadOnlySpan<byte> whole, KeyPlace place)
    {
        if (Find(parent, name) is not None and var known)
        {
            return known;
        }

        whole.Overlaps(name, out var start);
        var node = _nodes.Add(new Node { Parent = parent, Name = place.Slice(start, name.Length) });
        _byName.Add(HashOf(parent, name), node);
        _lists.Add(ref _nodes[parent].List, node);
        Bytes += CatalogCost.TagName;
        return node;
    }

    private void List(int node, int series)
    {
        _lists.Add(ref _nodes[node].List, series);
        Bytes += CatalogCost.ListEntry;
    }

    private struct Node
    {
        public int Parent;
        public KeyPlace Name;
        public Postings List;
    }
}
