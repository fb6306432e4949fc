using Trefoil.Assertions.Model;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Store;

/// <summary>Queries by subject, prefix and predicate: walks over the index of subjects, from key to key.</summary>
internal sealed partial class AssertionReader
{
    /// <summary>The claims of one subject and predicate, oldest first.</summary>
    public KeyCandidates Candidates(ConceptPath subject, Utf8Text predicate, int limit)
    {
        ArgumentOutOfRangeException.ThrowIfZero(predicate.Length, nameof(predicate));
        return Keys(KeySelection.Of(subject, predicate), after: null, new PageLimits(1, limit)).Keys is [var found]
            ? found
            : new KeyCandidates(new ClaimKey(subject, predicate), [], IsComplete: true);
    }

    /// <summary>Keys of a selection above <paramref name="after"/>, each with its claims.</summary>
    /// <param name="selection">Which.</param>
    /// <param name="after">Where the page before ended; null to begin.</param>
    /// <param name="limits">How much is looked at.</param>
    public KeyPage Keys(KeySelection selection, ClaimKey? after, PageLimits limits)
    {
        var keys = new List<KeyCandidates>();
        var next = Visit(selection, after, limits, key =>
        {
            keys.Add(key);
            return true;
        });
        return new KeyPage(keys, next);
    }

    /// <summary>Shows keys of a selection above <paramref name="after"/>, each with its claims, one after the other.</summary>
    /// <param name="selection">Which.</param>
    /// <param name="after">Where the page before ended; null to begin.</param>
    /// <param name="limits">How much is looked at.</param>
    /// <param name="take">Told of each key; false: that was enough.</param>
    /// <param name="ended">Nobody waits for it any more: it throws.</param>
    /// <returns>Where to go on; null if there is nothing more.</returns>
    public ClaimKey? Visit(KeySelection selection, ClaimKey? after, PageLimits limits, Func<KeyCandidates, bool> take, CancellationToken ended = default)
    {
        var visit = new KeyVisit(selection.Predicate, limits, take);
        var path = selection.Path.Span;
        if (selection.IncludesSelf)
        {
            var (from, to) = Own(path, selection.Predicate.Span);
            Walk(from, to, after, visit, ended);
        }

        // Paths like a/b-c stand between a/b and a/b/c: what is below is a range of its own.
        if (selection.IncludesBelow && visit.Next is null)
        {
            var (from, to) = Below(path);
            Walk(from, to, after, visit, ended);
        }

        return visit.Next;
    }

    /// <summary>The ids of the claims of a subject, in the order of the index; at most <paramref name="limit"/>.</summary>
    public List<AssertionId> Ids(ConceptPath subject, int limit)
    {
        var ids = new List<AssertionId>();
        var (from, to) = Own(subject.Span, default);
        using var cursor = _snapshot.Scan(from, to);
        while (ids.Count < limit && cursor.MoveNext())
        {
            ids.Add(AssertionId.Read(cursor.Key[^AssertionId.Size..]));
        }

        return ids;
    }

    /// <summary>The ids of all claims of a selection's subjects, replaced ones too. Each says if it is its
    /// subject's first.</summary>
    internal IEnumerable<(AssertionId Id, bool IsFirst)> IdsUnder(KeySelection selection)
    {
        (bool IsWanted, (byte[] From, byte[] To) Keys)[] parts =
            [(selection.IncludesSelf, Own(selection.Path.Span, default)), (selection.IncludesBelow, Below(selection.Path.Span))];
        foreach (var (_, (from, to)) in parts.Where(part => part.IsWanted))
        {
            using var cursor = _snapshot.Scan(from, to);
            for (byte[] start = []; cursor.MoveNext();)
            {
                var isFirst = start.Length == 0 || !cursor.Key.StartsWith(start);
                start = isFirst ? cursor.Key[..(cursor.Key.IndexOf((byte)0) + 1)].ToArray() : start;
                if (Covers(start.AsSpan(1..^1)))
                {
                    yield return (AssertionId.Read(cursor.Key[^AssertionId.Size..]), isFirst);
                }
            }
        }
    }

    /// <summary>Where the claims of a path begin and end in the index; without a predicate, those of all.</summary>
    private (byte[] From, byte[] To) Own(ReadOnlySpan<byte> path, ReadOnlySpan<byte> predicate) => predicate.IsEmpty
        ? (StoreKeys.PathStart(_key, path, 0).ToArray(), StoreKeys.PathStart(_end, path, 1).ToArray())
        : (StoreKeys.SubjectStart(_key, path, predicate, 0).ToArray(), StoreKeys.SubjectStart(_end, path, predicate, 1).ToArray());

    /// <summary>Where the paths below a path begin and end in the index.</summary>
    private (byte[] From, byte[] To) Below(ReadOnlySpan<byte> path)
    {
        if (path.IsEmpty)
        {
            return ([StoreKeys.Subjects], [StoreKeys.Subjects + 1]);
        }

        path = path[^1] == (byte)'/' ? path[..^1] : path;
        return (StoreKeys.PathStart(_key, path, (byte)'/').ToArray(), StoreKeys.PathStart(_end, path, '/' + 1).ToArray());
    }

    private void Walk(byte[] from, byte[] to, ClaimKey? after, KeyVisit visit, CancellationToken ended)
    {
        ReadOnlySpan<byte> start = from;
        if (after is { } last && StoreKeys.SubjectStart(_key, last.Subject.Span, last.Predicate.Span, 1) is var resume && resume.SequenceCompareTo(from) > 0)
        {
            start = resume;
        }

        if (start.SequenceCompareTo(to) >= 0)
        {
            return;
        }

        using var cursor = _snapshot.Scan(start, to);
        var stands = cursor.MoveNext();
        while (stands)
        {
            ended.ThrowIfCancellationRequested();
            var names = cursor.Key[1..^StoreKeys.SubjectTail];
            var subject = names[..names.IndexOf((byte)0)];
            var predicate = names[(subject.Length + 1)..];
            var order = visit.Predicate.IsEmpty ? 0 : predicate.SequenceCompareTo(visit.Predicate.Span);
            var isWanted = order == 0 && Covers(subject);
            if (isWanted ? visit.IsFull : visit.HasPassedEnough)
            {
                visit.End();
                return;
            }

            visit.StandAt(names, subject.Length);
            if (isWanted)
            {
                var read = new KeyRead(this, visit.Key, visit.Limits, ended);
                visit.Take(read.Read(cursor, _crowded, out stands), read.Bytes);
                continue;
            }

            visit.Pass();
            cursor.Seek(order < 0 ? StoreKeys.SubjectStart(_key, subject, visit.Predicate.Span, 0) : StoreKeys.PathStart(_key, subject, 1));
            stands = cursor.MoveNext();
        }
    }

    /// <summary>How far a walk has come, and how much of what it may look at is left.</summary>
    private sealed class KeyVisit(Utf8Text predicate, PageLimits limits, Func<KeyCandidates, bool> take)
    {
        private readonly ByteWriter _names = new();
        private int _subjectLength;
        private int _keys;
        private int _claims;
        private int _passed;
        private long _bytes;
        private bool _isEnough;

        public Utf8Text Predicate => predicate;

        public PageLimits Limits => limits;

        public ClaimKey Key
        {
            get
            {
                var names = _names.Written.ToArray();
                ConceptPath.TryCreate(Utf8Text.Checked(names.AsMemory(0, _subjectLength)), out var subject);
                return new ClaimKey(subject, Utf8Text.Checked(names.AsMemory(_subjectLength + 1)));
            }
        }

        /// <summary>Where the next page begins after; null while there may be nothing more.</summary>
        public ClaimKey? Next { get; private set; }

        public bool IsFull => _isEnough || _keys == limits.Keys || _claims >= limits.Claims || _bytes >= limits.Bytes;

        public bool HasPassedEnough => _passed == limits.Passed;

        public void StandAt(ReadOnlySpan<byte> names, int subjectLength)
        {
            _names.Clear();
            _names.Raw(names);
            _subjectLength = subjectLength;
        }

        public void Pass() => _passed++;

        public void Take(KeyCandidates key, long bytes)
        {
            _keys++;
            _claims += key.Claims.Count;
            _bytes += bytes;
            _isEnough = !take(key);
        }

        public void End() => Next = Key;
    }
}
