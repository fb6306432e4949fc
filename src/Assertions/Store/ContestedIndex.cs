using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>Lists the contested keys by conflict. It trails the arrivals and the clock, off the write path.</summary>
/// <remarks>One thread at a time calls <see cref="Step"/>. Index writes bypass the WAL. A crash takes a suffix of all
/// batches, the recorded progress included, so what was lost is done again.</remarks>
internal sealed class ContestedIndex(IOrderedStore store)
{
    /// <summary>The claims or arrivals that one step reads, unless a single key has more.</summary>
    private const int StepSize = 2000;

    /// <summary>Bounds the memory for the keys of one pass.</summary>
    private const int MaxKeys = 256_000;

    /// <summary>If this share of all claims is new, one scan is faster than looking up their keys.</summary>
    private const int ScanShare = 8;

    /// <summary>If the clock is set back by more than this, all keys are ranked again.</summary>
    private const long MaxSetBackMs = 60_000;

    private static readonly PageLimits WholeKeys = new(StepSize, Lens.MaxClaims) { Scope = ClaimScope.Current };
    private static readonly LensOptions AtAnyTime = new() { IsAnyValidity = true };

    private readonly Lock _writing = new();
    private readonly OrderedBatch _batch = new();
    private readonly ByteWriter _value = new();
    private IEnumerator<bool>? _pass;
    private ulong _through;
    private long _rankedAtMs;
    private long _nextDueMs = long.MaxValue;

    /// <summary>The wall clock, by which claims are valid.</summary>
    public Func<long> NowMs { get; set; } = static () => 0;

    /// <summary>The index reflects every arrival up to this one. Any thread.</summary>
    public ulong Through => IsAheadOfClock ? 0 : Volatile.Read(ref _through);

    private bool IsAheadOfClock => Volatile.Read(ref _rankedAtMs) > NowMs() + MaxSetBackMs;

    /// <summary>Whether it has an arrival, and the validities that began or ended up to a time. Any thread.</summary>
    public bool Reflects(ulong arrival, long ms) => Through >= arrival && Volatile.Read(ref _nextDueMs) > ms;

    /// <summary>Whether the key of a claim is listed.</summary>
    public bool Lists(Record.Claim claim)
    {
        var fields = ClaimFields.Read(claim.Body.Span);
        return store.Contains([ContestedKeys.Ranks, .. fields.Subject, 0, .. fields.Predicate]);
    }

    /// <summary>Writes the store's own batch, with the keys of the claims that it redacts.</summary>
    /// <remarks>Nothing else remembers those keys. They are kept only if there is an index to remove them.</remarks>
    public void Write(OrderedBatch batch, IEnumerable<Record.Claim> redacted, Action write)
    {
        lock (_writing)
        {
            foreach (var claim in redacted.Where(_ => store.Contains([ContestedKeys.Progress])))
            {
                var fields = ClaimFields.Read(claim.Body.Span);
                batch.Put([ContestedKeys.Redacted, .. claim.Id.ToArray()], [.. fields.Subject, 0, .. fields.Predicate]);
                AssertionCodec.TryDecode(claim.Body, out var assertion);
                foreach (var ms in BoundsOf(assertion!))
                {
                    batch.Delete(ContestedKeys.Due(ms, claim.Id));
                }
            }

            write();
        }
    }

    /// <summary>Does a few milliseconds of work, if there is any.</summary>
    /// <param name="claims">The number of claims in the store.</param>
    public void Step(long claims)
    {
        if (_pass is null && Reflects(store.AppliedLsn, NowMs()))
        {
            return;
        }

        // If it throws, the next step begins a new pass.
        var pass = _pass ?? Pass(claims).GetEnumerator();
        _pass = null;
        _batch.Clear();
        var goesOn = pass.MoveNext();
        Flush();
        _pass = goesOn ? pass : null;
    }

    /// <summary>The places after <paramref name="after"/> of the listed keys that a selection has.</summary>
    public static IEnumerable<byte[]> Places(
        AssertionReader reader, KeySelection selection, ReadOnlyMemory<byte> after, bool withLatent,
        CancellationToken ended)
    {
        var list = ContestedKeys.ListFor(selection.Path.Span);
        using var cursor = reader.Pairs.Scan([.. list, .. after.Span, 0], [.. list[..^1], 1]);
        while (cursor.MoveNext() && (withLatent || !cursor.Key[list.Length..].StartsWith(ContestedKeys.LatentRank)))
        {
            ended.ThrowIfCancellationRequested();
            var names = cursor.Key[(list.Length + ContestedKeys.RankSize)..];
            var subject = names[..names.IndexOf((byte)0)];
            if (ConceptPath.IsUnder(subject, selection.Path.Span) && reader.Covers(subject)
                && (selection.Predicate.IsEmpty
                    || names[(subject.Length + 1)..].SequenceEqual(selection.Predicate.Span)))
            {
                yield return cursor.Key[list.Length..].ToArray();
            }
        }
    }

    private IEnumerable<bool> Pass(long claims)
    {
        var (from, begun) = Load();
        var through = begun?.Through ?? store.AppliedLsn;
        var changed = new SortedSet<ClaimKey>(Comparer<ClaimKey>.Create(ClaimKey.Compare));
        if (begun is not null || (long)(through - from) * ScanShare > claims)
        {
            for (var after = begun?.After; (after = Scan(after, from, through)) is not null;)
            {
                yield return true;
            }
        }
        else
        {
            // To the very end, since a record that changes again leaves its arrival for a later one.
            through = from;
            while (Collect(ref through, changed) && changed.Count < MaxKeys && through - from < (ulong)claims)
            {
                yield return true;
            }
        }

        var notes = RedactionNotes(changed);
        while (CollectDue(notes, changed) && notes.Count < MaxKeys)
        {
            yield return true;
        }

        for (var left = new Queue<ClaimKey>(changed); left.Count > 0;)
        {
            yield return true;
            Refresh(left);
        }

        notes.ForEach(note => _batch.Delete(note));
        Save(through);
    }

    /// <summary>Reads the progress. A new index is recorded first, so that no redaction goes unnoticed.</summary>
    private (ulong Through, BegunScan? Scan) Load()
    {
        _value.Clear();
        var isOwn = store.TryGet([ContestedKeys.Progress], _value) && !_value.Written.ContainsAnyExcept((byte)0)
            && _value.Length == sizeof(ulong);
        _value.Clear();
        var position = new ByteReader(isOwn && store.TryGet(ContestedKeys.Position, _value) ? _value.Written : []);
        var (through, rankedAtMs, nowMs) = (position.UInt64(), (long)position.UInt64(), NowMs());
        var begun = position.Failed ? null : ReadScan(position);
        if (position.Failed || Math.Max(rankedAtMs, _rankedAtMs) > nowMs + MaxSetBackMs)
        {
            (through, rankedAtMs, begun) = (0, nowMs, null);
        }

        Volatile.Write(ref _through, Math.Min(_through, through));
        Volatile.Write(ref _rankedAtMs, Math.Max(rankedAtMs, nowMs));
        if (through == 0 && begun is null)
        {
            Save(0);
        }

        return (through, begun);
    }

    /// <summary>Null if no scan has begun, or if the claim that marks its place is gone.</summary>
    private BegunScan? ReadScan(ByteReader position)
    {
        if (position.Remaining != sizeof(ulong) + AssertionId.Size)
        {
            return null;
        }

        using var reader = new AssertionReader(store);
        var through = position.UInt64();
        var names = reader.NamesOf(AssertionId.Read(position.Raw(AssertionId.Size)));
        return names.IsEmpty ? null : new(through, ContestedKeys.KeyOf(names));
    }

    private void BeginPosition(ulong through)
    {
        _value.Clear();
        _value.UInt64(through);
        _value.UInt64((ulong)_rankedAtMs);
    }

    private void Save(ulong through)
    {
        BeginPosition(through);
        _batch.Put([ContestedKeys.Progress], new byte[sizeof(ulong)]);
        _batch.Put(ContestedKeys.Position, _value.Written);
        Flush();
        using var due = store.Scan(ContestedKeys.Due(0, default), ContestedKeys.Due(long.MaxValue, default));
        Volatile.Write(ref _nextDueMs, due.MoveNext() ? ContestedKeys.ReadDue(due.Key).Ms : long.MaxValue);
        Volatile.Write(ref _through, through);
    }

    private void Flush()
    {
        if (_batch.Count > 0)
        {
            _batch.Sort();
            lock (_writing)
            {
                store.Write(_batch);
            }

            _batch.Clear();
        }
    }

    /// <summary>Ranks the next keys. It notes its place by an id, because a name would outlive an erasure.</summary>
    private ClaimKey? Scan(ClaimKey? after, ulong from, ulong through)
    {
        using var reader = new AssertionReader(store);
        var read = 0;
        AssertionId? last = null;
        var next = reader.Visit(KeySelection.Under(""), after, WholeKeys, key =>
        {
            Update(key);
            last = key.Claims is [var first, ..] ? first.Id : last;
            return (read += key.Claims.Count) < StepSize;
        });
        if (last is { } id)
        {
            BeginPosition(from);
            _value.UInt64(through);
            _value.Raw(id.ToArray());
            _batch.Put(ContestedKeys.Position, _value.Written);
        }

        Flush();
        return next;
    }

    /// <summary>Adds the keys of the next arrivals that can change a conflict. False at the end.</summary>
    private bool Collect(ref ulong through, SortedSet<ClaimKey> changed)
    {
        using var reader = new AssertionReader(store);
        var read = 0;
        foreach (var (number, record) in reader.Arrivals(through).Take(StepSize))
        {
            (through, read) = (number, read + 1);
            if (record.Kind is RecordKind.Assertion or RecordKind.Retraction or RecordKind.Lifecycle
                && reader.NamesOf(record.Id) is { IsEmpty: false } names)
            {
                changed.Add(ContestedKeys.KeyOf(names));
            }
        }

        through = read == StepSize ? through : Math.Max(through, reader.Through);
        return read == StepSize;
    }

    private List<byte[]> RedactionNotes(SortedSet<ClaimKey> changed)
    {
        List<byte[]> notes = [];
        using var cursor = store.Scan([ContestedKeys.Redacted], [ContestedKeys.Redacted + 1]);
        while (cursor.MoveNext())
        {
            notes.Add(cursor.Key.ToArray());
            changed.Add(ContestedKeys.KeyOf(cursor.Value));
        }

        return notes;
    }

    /// <summary>Adds the next keys with a claim whose validity has begun or ended. False at the end.</summary>
    private bool CollectDue(List<byte[]> notes, SortedSet<ClaimKey> changed)
    {
        using var reader = new AssertionReader(store);
        var start = notes is [.., [ContestedKeys.Progress, ..] last] ? [.. last, 0] : ContestedKeys.Due(0, default);
        using var cursor = reader.Pairs.Scan(start, ContestedKeys.Due(_rankedAtMs + 1, default));
        var read = 0;
        for (; read < StepSize && cursor.MoveNext(); read++)
        {
            notes.Add(cursor.Key.ToArray());
            if (reader.NamesOf(ContestedKeys.ReadDue(cursor.Key).Id) is { IsEmpty: false } names)
            {
                changed.Add(ContestedKeys.KeyOf(names));
            }
        }

        return read == StepSize;
    }

    private void Refresh(Queue<ClaimKey> left)
    {
        using var reader = new AssertionReader(store);
        for (var read = 0; read < StepSize && left.TryDequeue(out var key);)
        {
            var page = reader.Keys(KeySelection.Of(key.Subject, key.Predicate), null, WholeKeys);
            var found = page.Keys is [var only] ? only : new KeyCandidates(key, [], IsComplete: true);
            Update(found);
            read += found.Claims.Count + 10; // a seek costs as much as ten claims
        }
    }

    private static IEnumerable<long> BoundsOf(Assertion claim) =>
        new[] { claim.ValidFromMs, claim.ValidToMs }.OfType<long>();

    /// <summary>Notes the next time at which the claims that are valid change.</summary>
    private void Schedule(IReadOnlyList<ClaimState> claims)
    {
        var coming = claims.SelectMany(claim => BoundsOf(claim.Assertion), (claim, ms) => (Ms: ms, claim.Id))
            .Where(bound => bound.Ms > _rankedAtMs).ToList();
        if (coming.Count > 0)
        {
            var (ms, id) = coming.Min();
            _batch.Put(ContestedKeys.Due(ms, id), []);
        }
    }

    /// <summary>The rank of a key now; empty if it is not listed.</summary>
    private byte[] RankOf(IReadOnlyList<ClaimState> claims, bool dependsOnTime)
    {
        var skeptic = LensOptions.SkepticAt(_rankedAtMs);
        var (verdict, conflictPpm) = claims.Count < 2 ? default : Lens.Judge(claims, skeptic);
        if (verdict == Verdict.Contested)
        {
            return ContestedKeys.RankOf(conflictPpm);
        }

        var isLatent = dependsOnTime || (verdict == Verdict.Agreed
            && Lens.Judge(claims, skeptic with { Normalize = true }).Verdict == Verdict.Contested);
        return isLatent ? [.. ContestedKeys.LatentRank] : [];
    }

    private void Update(KeyCandidates key)
    {
        var dependsOnTime = key.Claims.Count > 1
            && key.Claims.Any(claim => claim.Assertion is not { ValidFromMs: null, ValidToMs: null })
            && Lens.Judge(key.Claims, AtAnyTime).Verdict is Verdict.Agreed or Verdict.Contested;
        if (dependsOnTime)
        {
            Schedule(key.Claims);
        }

        var rank = RankOf(key.Claims, dependsOnTime);
        var names = ContestedKeys.NamesOf(key.Key);
        byte[] entry = [ContestedKeys.Ranks, .. names];
        _value.Clear();
        var wasListed = store.TryGet(entry, _value);
        if (_value.Written.SequenceEqual(rank))
        {
            return;
        }

        foreach (var list in ContestedKeys.ListsOf(key.Key.Subject.Span))
        {
            if (wasListed)
            {
                _batch.Delete([.. list, .. _value.Written, .. names]);
            }

            if (rank.Length > 0)
            {
                _batch.Put([.. list, .. rank, .. names], []);
            }
        }

        if (rank.Length > 0)
        {
            _batch.Put(entry, rank);
        }
        else
        {
            _batch.Delete(entry);
        }
    }

    /// <summary>A scan that began at an arrival, and has ranked the keys up to one.</summary>
    private sealed record BegunScan(ulong Through, ClaimKey After);
}
