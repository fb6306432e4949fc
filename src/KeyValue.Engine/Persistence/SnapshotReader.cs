using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>The result of loading a snapshot. <c>Bytes</c> is 0 if there is no file. The snapshot contains every record
/// up to <c>Lsn</c>, and <c>History</c> has the epochs up to there; <c>LastLsn</c> is its newest record.
/// <c>IsShipped</c> means that it came from a primary. <c>Refusal</c> is why it is unusable, or null.</summary>
internal readonly record struct SnapshotLoad(
    long Keys, long Bytes, ulong Lsn, ulong LastLsn, EpochHistory History, bool IsShipped, string? Refusal)
{
    /// <summary>Another server wrote it, and it has keys.</summary>
    public bool IsForeign { get; init; }

    /// <summary>Notes for the operator on skipped contents other than keys and functions.</summary>
    public IReadOnlyCollection<string> Notes { get; init; } = [];

    public static SnapshotLoad None { get; } = new(0, 0, 0, 0, EpochHistory.Empty, false, null);
}

/// <summary>Loads an RDB snapshot: either Trefoil's, with an LSN per slot, or one written by Redis.</summary>
/// <remarks>The checksum comes last, so damage is found only after loading the keys. Startup then fails.</remarks>
internal sealed class SnapshotReader(Keyspace keys, ReplayWorkers workers, LoadLimit? limit, KeySelection? only)
{
    private const int BatchBytes = 512 << 10;
    private readonly RdbWalker _walker = new();
    private readonly RefusedKeys _foreign = new();
    private readonly ConcurrentQueue<ByteWriter> _spareBatches = new();
    private ulong _lsn;
    private ulong _lastLsn;
    private EpochHistory _history = EpochHistory.Empty;
    private bool _shipped;
    private long _keys;
    private ByteWriter? _batch;
    private List<(long Offset, int Slot, int At, int Length)> _sections = [];
    private int _nextWorker;
    private string? _sectionProblem;
    private string? _databaseProblem;
    private DatabaseLayout _layout;

    public static SnapshotLoad Load(
        IDisk disk, string path, Keyspace keys, ReplayWorkers workers, LoadLimit? limit = null, KeySelection? only = null)
    {
        if (!disk.Exists(path))
        {
            return SnapshotLoad.None;
        }

        using var file = disk.Open(path, create: false);
        var (reader, source) = (new SnapshotReader(keys, workers, limit, only), new RdbFile(file.Length, file.Read));
        var problem = reader.Read(source);
        workers.Drain();
        keys.ReadLayout();
        problem ??= reader._sectionProblem;
        var misfit = problem is null ? reader.Misfit() : null;

        // Another server's keys have no records. Count them as one, so that a log without them is never mistaken for a
        // prefix of this one.
        var lsn = reader._lsn == 0 && reader._keys > 0 ? 1 : reader._lsn;
        return new SnapshotLoad(
            reader._keys, file.Length, lsn, Math.Max(lsn, reader._lastLsn), reader._history, reader._shipped,
            (problem ?? misfit) is null ? null
            : source.IsTooNew && RdbVersion.DialectOf(source.Version) == RdbDialect.Redis
                ? $"{path} has {problem}, which a node does not load. Move the file away, start the node and run "
                    + "'trefoil kv import FILE'."
            : source.IsTooNew ? UnknownFormat.Refusal($"{path} has {problem}")
            : problem is null || source.IsIntact()
                ? $"{path} is intact, but cannot be loaded: {problem ?? misfit}. Nothing was changed."
            : $"{path} is damaged: {problem}. Nothing was changed. "
                + "Restore the file from a backup, or this node from a replica.")
        {
            IsForeign = lsn != reader._lsn,
            Notes = [.. reader._walker.Notes.Select(note => $"{path}: {note}")],
        };
    }

    /// <summary>Why a file that was read to its end cannot be used.</summary>
    private string? Misfit() => _databaseProblem ?? (_foreign.Count == 0 ? null
        : $"it has keys of types that Trefoil does not have: {_foreign}. To load the other keys, move the file away, "
            + "start the node and run 'trefoil kv import FILE --skip-unsupported'");

    /// <summary>Returns a description of the damage, or null.</summary>
    private string? Read(RdbFile source)
    {
        var rdb = source.Open();
        while (true)
        {
            switch (_walker.Next(ref rdb, out var text))
            {
                case RdbItem.Key:
                    ReadKey(ref rdb, _walker, TableOfKey());
                    Interlocked.Increment(ref _keys);
                    break;
                case RdbItem.ForeignKey:
                    _foreign.Add(_walker.Name, _walker.ForeignType);
                    break;
                case RdbItem.Aux:
                    Aux(ref rdb, _walker.Name, text);
                    break;
                case RdbItem.Function when Catalog.KeyOfLibrary(text) is { } key:
                    keys.Table(Tables.Catalog).SetString(key, text, Entry.NoExpiry);
                    break;
                case RdbItem.Function:
                    _walker.Notes.Add("a library of functions without a name is left out");
                    break;
                default:
                    if (rdb.LeftOut is { } leftOut)
                    {
                        _walker.Notes.Add(leftOut);
                    }

                    PostSections(workers.PostLast);
                    return source.Finish(ref rdb);
            }
        }
    }

    /// <summary>Null if the key is skipped. A foreign file's databases above 0 need a standalone cluster.</summary>
    private int? TableOfKey()
    {
        var database = _walker.Database;
        if (database >= Tables.Databases || (database > 0 && _lsn == 0 && !keys.IsStandalone))
        {
            _databaseProblem ??= $"it has keys in database {database}, and "
                + (keys.IsStandalone ? "there are only databases 0 to 15" : "there is only database 0");
            return null;
        }

        return _walker.ImportingSlots?[Tables.Of(0, _walker.Name)] == true
            ? null
            : Tables.Of(_layout.Physical((int)database), _walker.Name);
    }

    /// <summary>A file with frequencies comes from an LFU server, so use LFU until configured otherwise.</summary>
    private uint? ClockOf(RdbWalker key)
    {
        if (key.Frequency is { } counter)
        {
            keys.Clock.CountsAccesses = true;
            return keys.Clock.WithFrequency(counter);
        }

        return key.IdleSeconds is { } seconds ? keys.Clock.IdleSince(seconds) : null;
    }

    private void ReadKey(ref RdbReader rdb, RdbWalker key, int? table)
    {
        var isUnwanted = table is { } known && only?.Contains(known, key.Name) == false;
        if (isUnwanted && key.Type == RdbType.String)
        {
            rdb.TryString(out _);
            return;
        }

        var expireAtMs = key.ExpireAtMs ?? Entry.NoExpiry;
        if (ValueCodec.ReadBody(ref rdb, key.Type, key.Name, expireAtMs, limits: keys.Packing) is not { } entry)
        {
            return;
        }

        if (table is { } slot && !isUnwanted && limit?.Skips(slot) != true)
        {
            keys.RaiseSnapshotVersion(ValueCodec.VersionOf(entry));
            keys.Table(slot).Load(entry, ClockOf(key));
        }
        else
        {
            Garbage.Retire(entry);
        }
    }

    /// <summary>Hands one slot's keys to a worker.</summary>
    private void Section(ref RdbReader rdb, int slot, int length)
    {
        var offset = rdb.Offset;
        if (!rdb.TryRaw(length, out var bytes) || only?.Touches(slot) == false)
        {
            return;
        }

        _batch ??= _spareBatches.TryDequeue(out var spare) ? spare : new ByteWriter(BatchBytes + length);
        _sections.Add((offset, slot, _batch.Length, length));
        _batch.Raw(bytes);
        if (_batch.Length >= BatchBytes)
        {
            PostSections(workers.Post);
        }
    }

    private void PostSections(Action<int, Action> post)
    {
        if (_batch is not { } batch)
        {
            return;
        }

        var sections = _sections;
        (_batch, _sections) = (null, []);
        post(_nextWorker++ % workers.Count, () =>
        {
            var walker = new RdbWalker();
            foreach (var (offset, slot, at, length) in sections)
            {
                ReadSection(batch.Written.Slice(at, length), offset, slot, walker);
            }

            batch.Clear();
            _spareBatches.Enqueue(batch);
        });
    }

    private void ReadSection(ReadOnlySpan<byte> bytes, long offset, int slot, RdbWalker walker)
    {
        var rdb = new RdbReader(bytes);
        var count = 0;
        for (; rdb.Remaining > 0; count++)
        {
            // Another thread may be filling any other slot.
            if (walker.Next(ref rdb, out _) == RdbItem.Key && Tables.Of(Tables.DatabaseOf(slot), walker.Name) == slot)
            {
                ReadKey(ref rdb, walker, slot);
            }
            else
            {
                rdb.Fail($"a key that is not of slot {slot}");
            }
        }

        Interlocked.Add(ref _keys, count);
        if (rdb.Failure is { } failure)
        {
            Interlocked.CompareExchange(ref _sectionProblem, (failure with { Offset = failure.Offset + offset }).ToString(), null);
        }
    }

    private void Aux(ref RdbReader rdb, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        var isSlot = name.SequenceEqual("trefoil-slot"u8);
        var isLsn = name.SequenceEqual("trefoil-lsn"u8);
        var isHistory = name.SequenceEqual("trefoil-epochs"u8);
        var (isCatalog, isLayout) = (name.SequenceEqual(CatalogSection.LsnField), name.SequenceEqual(CatalogSection.LayoutField));
        var isPosition = name.SequenceEqual(CatalogSection.PositionField);
        _shipped |= name.SequenceEqual("trefoil-shipped"u8);
        var text = isSlot || isLsn || isHistory || isCatalog ? Encoding.ASCII.GetString(value) : "";
        if (isSlot)
        {
            Slot(ref rdb, text.Split(' '));
        }
        else if (isCatalog && TryNumber(text, out var lsn))
        {
            keys.Table(Tables.Catalog).LastLsn = lsn;
            _lastLsn = Math.Max(_lastLsn, lsn);
        }
        else if (isLayout && DatabaseLayout.TryRead(value, out _layout))
        {
            Catalog.SetLayout(keys.Table(Tables.Catalog), _layout);
        }
        else if (isPosition && SourcePosition.TryRead(value) is { } position)
        {
            Catalog.SetPosition(keys.Table(Tables.Catalog), position);
        }
        else if (isCatalog || isLayout || isPosition || (isLsn && !TryNumber(text, out _lsn))
            || (isHistory && !EpochHistory.TryParse(text, out _history)))
        {
            rdb.Fail("an invalid Trefoil metadata field");
        }
    }

    private void Slot(ref RdbReader rdb, string[] numbers)
    {
        if (numbers.Length == 3
            && int.TryParse(numbers[0], NumberStyles.None, CultureInfo.InvariantCulture, out var slot)
            && slot is < Tables.Count and not Tables.Catalog
            && TryNumber(numbers[1], out var lsn)
            && int.TryParse(numbers[2], NumberStyles.None, CultureInfo.InvariantCulture, out var length))
        {
            keys.Table(slot).LastLsn = lsn;
            _lastLsn = Math.Max(_lastLsn, lsn);
            Section(ref rdb, slot, length);
        }
        else
        {
            rdb.Fail("an invalid Trefoil metadata field");
        }
    }

    private static bool TryNumber(string text, out ulong number) => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
