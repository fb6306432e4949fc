using System.Text;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Which series of a measurement have a tag: key, value, series. The default has none. Any thread.</summary>
internal readonly struct TagIndex(TagTree? tree, int root)
{
    private readonly TagTree? _tree = tree;

    /// <summary>Every series of the measurement.</summary>
    public SeriesList All => new(_tree, root);

    /// <summary>In the order in which they came.</summary>
    public IEnumerable<string> Keys
    {
        get
        {
            foreach (var key in _tree?.ListOf(TagTree.KeysOf(root)) ?? default)
            {
                yield return Encoding.UTF8.GetString(_tree!.NameOf(key));
            }
        }
    }

    /// <summary>The series of each value of a key, in the order in which the values came.</summary>
    public IEnumerable<SeriesList> Values(string key)
    {
        foreach (var value in _tree?.ListOf(NodeOf(key)) ?? default)
        {
            yield return new(_tree, value);
        }
    }

    /// <summary>The same by value.</summary>
    public SeriesList[] SortedValues(string key) => _tree is not { } known ? [] : Array.ConvertAll(
        known.Sorted(NodeOf(key), (left, right) => TagReader.Compare(known.NameOf(left), known.NameOf(right))),
        value => new SeriesList(known, value));

    /// <summary>The series that have a tag.</summary>
    public SeriesList Find(string key, string value) => new(_tree, NodeOf(NodeOf(key), value));

    /// <summary>How many values a key has.</summary>
    public int CountValues(string key) => _tree?.ListOf(NodeOf(key)).Count ?? 0;

    private int NodeOf(string key) => NodeOf(TagTree.KeysOf(root), key);

    private int NodeOf(int parent, string name) => _tree?.Find(parent, Encoding.UTF8.GetBytes(name)) ?? TagTree.None;
}
