using System.Collections;
using System.Text;

namespace Trefoil.TimeSeries.Store;

/// <summary>Series of a <see cref="TagIndex"/> as they came. The default is empty. Any thread.</summary>
/// <remarks>Dropped ones are among them until their measurement is indexed anew.</remarks>
internal readonly record struct SeriesList(TagTree? Tree, int Node) : IEnumerable<Series>
{
    /// <summary>What its series have in common.</summary>
    public string TagValue => Encoding.UTF8.GetString(Tree!.NameOf(Node));

    public int Count => Tree?.ListOf(Node).Count ?? 0;

    /// <summary>All so far in the order of <see cref="Series.Compare"/>.</summary>
    public IReadOnlyList<Series> InOrder => Tree is not { Pages: var pages } ? [] : new Sorted(
        pages, Tree.Sorted(Node, (left, right) => Series.Compare(pages[left], pages[right])));

    public Enumerator GetEnumerator() => new(Tree?.Pages, Tree?.ListOf(Node) ?? default);

    IEnumerator<Series> IEnumerable<Series>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    internal struct Enumerator(SeriesPages? pages, PostingLists.Cursor ordinals) : IEnumerator<Series>
    {
        private PostingLists.Cursor _ordinals = ordinals;

        public readonly Series Current => pages![_ordinals.Current];

        readonly object IEnumerator.Current => Current;

        public bool MoveNext() => _ordinals.MoveNext();

        public readonly void Reset() => throw new NotSupportedException();

        public readonly void Dispose()
        {
        }
    }

    private sealed class Sorted(SeriesPages pages, int[] ordinals) : IReadOnlyList<Series>
    {
        public int Count => ordinals.Length;

        public Series this[int index] => pages[ordinals[index]];

        public IEnumerator<Series> GetEnumerator() => ordinals.Select(ordinal => pages[ordinal]).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
