using System.Collections;

namespace Trefoil.TimeSeries.Model;

/// <summary>The fields that a measurement had when this was made, by number.</summary>
internal readonly record struct FieldList(FieldTable Table, int First, int Length) : IEnumerable<Field>
{
    public Enumerator GetEnumerator() => new(this);

    IEnumerator<Field> IEnumerable<Field>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    internal struct Enumerator(FieldList list) : IEnumerator<Field>
    {
        private int _read;
        private int _index;

        public readonly Field Current => new(list.Table, _index);

        readonly object IEnumerator.Current => Current;

        public bool MoveNext()
        {
            if (_read == list.Length)
            {
                return false;
            }

            _index = _read++ == 0 ? list.First : list.Table[_index].Next;
            return true;
        }

        public void Reset() => _read = 0;

        public readonly void Dispose()
        {
        }
    }
}
