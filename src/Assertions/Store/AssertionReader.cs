using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>The store as it was when this was made: every answer of one reader fits the others. One thread; dispose it.</summary>
/// <remarks>Methods that can find much take a limit, and say by their result where to go on.</remarks>
internal sealed partial class AssertionReader : IDisposable
{
    private readonly OrderedSnapshot _snapshot;
    private readonly ByteWriter _key = new();
    private readonly ByteWriter _end = new();
    private readonly RecordLookup _lookup;
    private readonly List<Record> _found = [];
    private OrderedCursor? _acts;
    private bool? _hasUpdates;

    private readonly SubjectRule? _only;
    private readonly CrowdedKeys? _crowded;

    internal AssertionReader(IOrderedStore store, SubjectRule? only = null, CrowdedKeys? crowded = null)
    {
        (_only, _crowded) = (only, crowded);

        // Before the snapshot: what is committed in between is seen, and given again to whoever asks for what came after.
        Through = store.AppliedLsn;
        _snapshot = store.Snapshot();
        _lookup = new RecordLookup(_snapshot);
    }

    /// <summary>It sees every arrival up to this one.</summary>
    public ulong Through { get; }

    internal IOrderedReader Pairs => _snapshot;

    /// <summary>Whether the store has any update. If not, a batch can spare a seek for each of its claims.</summary>
    internal bool HasUpdates()
    {
        if (_hasUpdates is null)
        {
            using var cursor = _snapshot.Scan([StoreKeys.Updates], [StoreKeys.Updates + 1]);
            _hasUpdates = cursor.MoveNext();
        }

        return _hasUpdates.Value;
    }

    /// <summary>Whether the reader's lists include a subject.</summary>
    internal bool Covers(ReadOnlySpan<byte> subject) => _only?.Invoke(subject) != false;

    /// <summary>The author's signature of a claim; empty if there is none.</summary>
    internal ReadOnlyMemory<byte> SignatureOf(AssertionId id, AgentKey author) =>
        !author.IsAnonymous && Find(new(id, RecordKind.Signature, author)) is Record.Signature found
            ? found.Bytes
            : default;

    /// <summary>The claim that a vote, review or retraction is about, and its author's signature.</summary>
    /// <remarks>
    /// They are replicated with the act. The claim may have no other copy yet, and an act without its claim is in no
    /// range, so no repair would pass it on.
    /// </remarks>
    internal Record[] BasisOf(Record act)
    {
        var needsClaim = act is Record.Vote or Record.LifecycleEvent or Record.Retraction;
        if (!needsClaim || _lookup.Claim(act.Id).Claim is not { Body.IsEmpty: false } claim)
        {
            return [];
        }

        var author = Claim(act.Id)!.Agent;
        return Find(new(act.Id, RecordKind.Signature, author)) is { } signature ? [claim, signature] : [claim];
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _acts?.Dispose();
        _snapshot.Dispose();
    }

    /// <summary>Whether the claim itself is known, redacted or not.</summary>
    public bool Contains(AssertionId id) => _lookup.HasClaim(id);

    /// <summary>A claim's subject, without reading its body; empty if it is unknown or redacted.</summary>
    /// <remarks>Valid until the next lookup.</remarks>
    internal ReadOnlySpan<byte> SubjectOf(AssertionId id) =>
        _lookup.TryEntry(id, out var entry) ? ClaimHome.Of(entry).Subject : default;

    /// <summary>One record; null if there is none.</summary>
    public Record? Find(RecordKey key) => key.Kind == RecordKind.Assertion ? _lookup.Claim(key.Id).Claim : _lookup.Act(key).Act;

    /// <summary>All records of an assertion in the order of their keys; empty if there is none.</summary>
    public IReadOnlyList<Record> RecordsOf(AssertionId id) => [.. Load(id, _lookup.Claim(id))];

    /// <summary>What the records of an assertion come to; null if it is not known, or redacted.</summary>
    public ClaimState? State(AssertionId id) => State(id, _lookup.Claim(id));

    /// <summary>Who refers to an assertion as a parent, ordered by id, above <paramref name="after"/>.</summary>
    public IReadOnlyList<ParentLink> Children(AssertionId id, AssertionId? after, int limit)
    {
        var children = new List<ParentLink>();
        var start = after is { } last ? StoreKeys.Link(_key, id, last) : StoreKeys.LinksTo(_key, id);
        using var cursor = _snapshot.Scan(start, default);
        var prefix = StoreKeys.LinksTo(_end, id);
        while (children.Count < limit && cursor.MoveNext() && cursor.Key.StartsWith(prefix))
        {
            var child = AssertionId.Read(cursor.Key[prefix.Length..]);
            if (child != after)
            {
                children.Add(new ParentLink(child, (ParentKind)cursor.Value[0]));
            }
        }

        return children;
    }

    /// <summary>Records that came or changed after an arrival, in order; each once, at its last arrival.</summary>
    /// <remarks>The record of an arrival is found fastest before the next arrival is taken.</remarks>
    public IEnumerable<Arrival> Arrivals(ulong after)
    {
        using var walk = new ArrivalWalk(_snapshot, after, _lookup);
        while (walk.MoveNext())
        {
            yield return walk.Current;
        }
    }

    /// <summary>The first of <see cref="Arrivals"/>.</summary>
    public IReadOnlyList<Arrival> ArrivedAfter(ulong arrival, int limit) => [.. Arrivals(arrival).Take(limit)];

    /// <summary>A claim's subject and predicate, with a zero between them; empty if it is unknown or redacted.</summary>
    /// <remarks>Valid until the next lookup.</remarks>
    internal ReadOnlySpan<byte> NamesOf(AssertionId id) => _lookup.TryEntry(id, out var entry) ? entry.Names : default;

    /// <summary>The last arrivals of a claim and of its acts; empty if it is unknown or redacted.</summary>
    internal List<Arrival> ArrivalsOf(AssertionId id)
    {
        if (!_lookup.TryEntry(id, out var entry) || entry.Names.IsEmpty)
        {
            return [];
        }

        var claim = new Arrival(entry.Arrival, new(id, RecordKind.Assertion));
        var acts = Load(id, new KnownClaim(null, 0, entry.HasActRows));
        return [claim, .. acts.Select(act => new Arrival(_lookup.Act(act.Key).Arrival, act.Key))];
    }

    /// <summary>As <see cref="State(AssertionId)"/>, of the claim that a walk over the index of subjects stands at.</summary>
    internal ClaimState? State(OrderedCursor place)
    {
        var known = RecordLookup.ReadKnown(place.Key, place.Value);
        return State(known.Claim!.Id, known);
    }

    /// <summary>A state names the signers, and has no signature's bytes.</summary>
    private ClaimState? State(AssertionId id, KnownClaim known) =>
        known is { IsOnlySigned: true, Claim: { Body.IsEmpty: false } claim }
            ? ClaimState.Of([claim, new Record.Signature(id, RecordLookup.AuthorOf(claim), default)])
            : ClaimState.Of(Load(id, known));

    /// <summary>The records of an assertion, valid until the next call. One cursor serves all assertions: to seek is cheaper than to begin.</summary>
    private List<Record> Load(AssertionId id, KnownClaim known)
    {
        _found.Clear();
        if (known.Claim is not null)
        {
            _found.Add(known.Claim);
        }

        if (known.HasActRows)
        {
            _acts ??= _snapshot.Scan([StoreKeys.Acts], [StoreKeys.Acts + 1]);
            var prefix = StoreKeys.ActsOn(_key, id);
            _acts.Seek(prefix);
            while (_acts.MoveNext() && _acts.Key.StartsWith(prefix))
            {
                var reader = new ByteReader(_acts.Key[1..]);
                _found.Add(RecordLookup.ReadAct(RecordKey.Read(ref reader), _acts.Value).Act!);
            }
        }

        if (known.Redaction.Act is { } redaction)
        {
            _found.Add(redaction);
        }

        return _found;
    }
}

/// <summary>A record that came, or changed what was known.</summary>
/// <param name="Number">Its place in the order of this node, which no other node shares.</param>
/// <param name="Key">The record; <see cref="AssertionReader.Find"/> gives its state, which may be newer than this arrival.</param>
internal readonly record struct Arrival(ulong Number, RecordKey Key);
