namespace Trefoil.TimeSeries.Store;

/// <summary>Many lists of numbers in shared pages. One thread adds, any thread reads.</summary>
/// <remarks>
/// A list's first number is in its <see cref="Postings"/>. The others are in a chain of blocks, each of which is half as
/// long as the list before it, and ends with the address of the next.
/// </remarks>
internal sealed class PostingLists
{
    private readonly PagedList<int> _words = new(pageBits: 13);

    public void Add(ref Postings list, int number)
    {
        if (list.Count == 0)
        {
            list.First = number;
        }
        else
        {
            if (list.Room == 0)
            {
                list.Room = BlockLength(list.Count);
                var block = _words.Extend(list.Room + 1);
                ref var link = ref list.Count == 1 ? ref list.Head : ref _words[list.Tail];
                link = list.Tail = block;
            }

            _words[list.Tail++] = number;
            list.Room--;
        }

        Volatile.Write(ref list.Count, list.Count + 1);
    }

    public Cursor Read(ref Postings list)
    {
        var count = Volatile.Read(ref list.Count);
        return new(_words, count, list.First, list.Head);
    }

    private static int BlockLength(int before) => Math.Clamp(before / 2, 3, 1023);

    /// <summary>The default has no numbers.</summary>
    internal struct Cursor(PagedList<int> words, int count, int first, int head)
    {
        private int _read;
        private int _at;
        private int _left; // in the block

        public readonly int Count => count;

        public int Current { get; private set; }

        public readonly Cursor GetEnumerator() => this;

        public bool MoveNext()
        {
            if (_read == count)
            {
                return false;
            }

            if (_read > 0 && _left-- == 0)
            {
                (_at, _left) = (_read == 1 ? head : words[_at], BlockLength(_read) - 1);
            }

            Current = _read++ == 0 ? first : words[_at++];
            return true;
        }

        public readonly int[] ToArray()
        {
            var (numbers, at) = (new int[count], 0);
            foreach (var number in this)
            {
                numbers[at++] = number;
            }

            return numbers;
        }
    }
}

/// <summary>One of the <see cref="PostingLists"/>. The default is empty.</summary>
internal struct Postings
{
    public int Count;
    public int First;

    /// <summary>The address of the first block.</summary>
    public int Head;

    /// <summary>The address of the next word of the last block.</summary>
    public int Tail;

    /// <summary>How many more numbers the last block takes.</summary>
    public int Room;
}
