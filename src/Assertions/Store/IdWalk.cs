using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>Walks over the rows of ids in their order, with or without the table of erased ones.</summary>
internal sealed class IdWalk : IDisposable
{
    private readonly OrderedCursor _ids;
    private readonly OrderedCursor? _erased;
    private OrderedCursor? _current;
    private bool _idsRemain;
    private bool _erasedRemain;

    /// <param name="store">It must not change during a walk with the erased ids.</param>
    /// <param name="from">The first id, or its start.</param>
    /// <param name="withErased">Whether it reads <see cref="StoreKeys.Erased"/> too.</param>
    /// <param name="isPrefix">It ends with the last id that starts with <paramref name="from"/>.</param>
    public IdWalk(IOrderedReader store, ReadOnlySpan<byte> from, bool withErased, bool isPrefix = false)
    {
        _ids = Open(store, StoreKeys.Ids, from, isPrefix);
        _erased = withErased ? Open(store, StoreKeys.Erased, from, isPrefix) : null;
    }

    /// <summary>The bytes of <see cref="Id"/>, valid until the next move.</summary>
    public ReadOnlySpan<byte> Key => _current!.Key[1..];

    public AssertionId Id => AssertionId.Read(Key);

    /// <summary>Valid until the next move.</summary>
    public IdEntry Entry => IdEntry.TryRead(_current!.Value, out var entry)
        ? entry
        : throw RecordLookup.Damaged(new(Id, RecordKind.Assertion));

    public bool MoveNext()
    {
        if (_current is null || _current == _ids)
        {
            _idsRemain = _ids.MoveNext();
        }

        if (_current is null || _current == _erased)
        {
            _erasedRemain = _erased?.MoveNext() == true;
        }

        var isErasedNext = _erasedRemain && (!_idsRemain || _erased!.Key[1..].SequenceCompareTo(_ids.Key[1..]) < 0);
        _current = isErasedNext ? _erased : _ids;
        return _idsRemain || _erasedRemain;
    }

    public void Dispose()
    {
        _ids.Dispose();
        _erased?.Dispose();
    }

    /// <summary>The bound keeps a short walk from passing over all the deleted rows that follow it.</summary>
    private static OrderedCursor Open(IOrderedReader store, byte table, ReadOnlySpan<byte> from, bool isPrefix)
    {
        Span<byte> end = stackalloc byte[1 + AssertionId.Size + 1];
        end.Fill(byte.MaxValue);
        end[0] = table;
        (isPrefix ? from : []).CopyTo(end[1..]);
        return store.Scan([table, .. from], end);
    }
}
