using System.Text;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.Cli.Keys.Import;

/// <summary>An RDB file of the source. It is read twice, so that every problem is found before the first write. Takes
/// ownership of <paramref name="file"/>. <paramref name="shard"/> is the node that sent it, if any.</summary>
internal sealed class Snapshot(string name, FileStream file, SourceShard? shard = null) : IDisposable
{
    private long _position;

    public FileStream File => file;

    public SourceShard? Shard => shard;

    /// <summary>The position of the current pass.</summary>
    public long Position => Volatile.Read(ref _position);

    /// <summary>The source code of its function libraries, one character per byte.</summary>
    public List<string> Libraries { get; } = [];

    /// <summary>The target's databases that it has keys for.</summary>
    public SortedSet<int> Databases { get; } = [];

    /// <summary>For a Trefoil snapshot: the lowest RDB version that supports all its key types.</summary>
    public int LeastVersion { get; private set; } = RdbVersion.Plain;

    public SnapshotMark Mark { get; } = new();

    public static string NameOfLibrary(string code) => Encoding.Latin1.GetString(
        Catalog.KeyOfLibrary(Encoding.Latin1.GetBytes(code)) ?? Tables.FunctionPrefix)[Tables.FunctionPrefix.Length..];

    /// <summary>Counts the keys, reports unsupported ones, and verifies the file.</summary>
    public void Check(ImportPlan plan, ImportReport report, CancellationToken cancellation)
    {
        var (source, walker) = (Open(), new RdbWalker());
        var found = new Dictionary<(ulong Database, string Type), long>();
        var rdb = source.Open();
        for (RdbItem item; (item = walker.Next(ref rdb, out var text)) is not (RdbItem.End or RdbItem.Failure);)
        {
            cancellation.ThrowIfCancellationRequested();
            _position = rdb.Offset;
            if (item == RdbItem.Function)
            {
                Libraries.Add(Encoding.Latin1.GetString(text));
            }
            else if (item == RdbItem.Aux)
            {
                Mark.Note(walker.Name, text);
            }

            var type = item == RdbItem.Key ? ValuePieces.Skip(ref rdb, walker.Type) : walker.ForeignType;
            if (item is RdbItem.Key or RdbItem.ForeignKey && type != "" && Place(walker, plan, report) is { } database)
            {
                found[(walker.Database, type)] = found.GetValueOrDefault((walker.Database, type)) + 1;
                Databases.Add(database);
                LeastVersion = Math.Max(LeastVersion, RdbVersion.OfType(walker.Type));
                if (item == RdbItem.ForeignKey)
                {
                    report.Refuse(walker.Database, walker.Name, $"Trefoil has no {type}");
                }
            }
        }

        if (walker.IsAofBase)
        {
            throw new ImportStopped($"{name} is the base of an append-only file, and lacks the later writes. "
                + "Start Redis or Valkey on its directory, and import from that server.");
        }

        Finish(source, ref rdb);
        shard?.FirstDatabase = walker.StreamDatabase;
        walker.Notes.Append(rdb.LeftOut).OfType<string>().ToList().ForEach(note => report.TellOnce($"{name}: {note}"));
        found.ToList().ForEach(row => report.Found(row.Key.Database, row.Key.Type, row.Value));
        _position = 0;
    }

    public void Load(KeyLoader loader, ImportPlan plan, ImportReport report, CancellationToken cancellation)
    {
        Walk(loader.Add, plan, report, cancellation);
        loader.Flush();
    }

    /// <summary>Calls back with the database, name, value and expiry of each key that the plan includes.</summary>
    public void Walk(
        Action<int, byte[], StoredValue, long?> add, ImportPlan plan, ImportReport report,
            CancellationToken cancellation)
    {
        var (source, walker) = (Open(), new RdbWalker());
        var rdb = source.Open();
        for (RdbItem item; (item = walker.Next(ref rdb, out _)) is not (RdbItem.End or RdbItem.Failure);)
        {
            cancellation.ThrowIfCancellationRequested();
            var start = _position = rdb.Offset;
            if (item == RdbItem.Key && ValuePieces.Skip(ref rdb, walker.Type) is not ""
                && Place(walker, plan, report) is { } database && plan.ProblemOf(database) is null)
            {
                var value = new StoredValue(source.Version, walker.Type, start, rdb.Offset - start, Read);
                add(database, walker.Name.ToArray(), value with { Templates = rdb.Templates }, walker.ExpireAtMs);
            }
        }

        Finish(source, ref rdb);
    }

    public void Dispose() => file.Dispose();

    /// <summary>A newer version is tried, because most only add types, and the check finds those.</summary>
    private RdbFile Open() => new(file.Length, Read) { TriesNewer = true };

    private int Read(long offset, Span<byte> into)
    {
        var count = 0;
        for (int part; count < into.Length
            && (part = RandomAccess.Read(file.SafeFileHandle, into[count..], offset + count)) > 0;)
        {
            count += part;
        }

        return count;
    }

    /// <summary>The target's database for a key; null if it is not imported.</summary>
    private int? Place(RdbWalker key, ImportPlan plan, ImportReport report)
    {
        if (shard?.Serves(key.Name) == false)
        {
            report.TellOnce($"{name}: keys of slots that it does not serve are left out");
            return null;
        }

        return key.ImportingSlots?[HashSlot.Of(key.Name)] == true ? null : plan.TargetOf(key.Database);
    }

    private void Finish(RdbFile source, ref RdbReader rdb)
    {
        if (source.Finish(ref rdb) is { } problem)
        {
            throw new ImportStopped(
                source.IsTooNew ? $"{name} has {RdbVersion.TooNew(source.Version)}, and cannot be read: {problem}. "
                    + "If no later release of Trefoil reads it, copy the keys with a tool that uses ordinary commands."
                : source.Version == 0 ? $"{name} is not an RDB file. If it is compressed, unpack it first."
                : source.IsIntact() ? $"{name} is intact, but cannot be imported: {problem}."
                : $"{name} is damaged or incomplete: {problem}.");
        }
    }
}
