using System.Globalization;
using System.Text;
using Trefoil.Client;
using Trefoil.Wire.Rdb;

namespace Trefoil.Cli.Keys.Import;

/// <summary>Turns a value of any size into the commands that build it, a piece at a time.</summary>
/// <param name="key">The key that the commands name.</param>
/// <param name="trySend">Runs one piece. After false, nothing more is sent.</param>
internal sealed class ValuePieces(byte[] key, Func<List<RespCommand>, bool> trySend) : RdbStreamVisitor
{
    public const int PieceBytes = 1 << 20;

    /// <summary>
    /// What an argument costs besides its bytes. It keeps the pieces of small elements short in time.
    /// </summary>
    private const int ArgumentBytes = 32;

    private readonly List<ReadOnlyMemory<byte>> _open = [];
    private readonly List<RespCommand> _afterOpen = [];
    private List<RespCommand> _piece = [];
    private long _bytes;
    private bool _isLost;

    public static byte[] Text(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    public static byte[] Score(double score) => Encoding.ASCII.GetBytes(
        double.IsInfinity(score) ? (score > 0 ? "inf" : "-inf") : score.ToString("R", CultureInfo.InvariantCulture));

    public static RespCommand Command(string name, params ReadOnlySpan<ReadOnlyMemory<byte>> arguments) =>
        new([Encoding.ASCII.GetBytes(name), .. arguments]);

    /// <summary>Reads a value to its end. Returns its type as TYPE names it; empty after a failure.</summary>
    public static string Skip(scoped ref RdbReader rdb, byte type)
    {
        if (RdbStream.IsStream(type, rdb.Dialect))
        {
            return RdbStream.Skip(ref rdb, type) ? "stream" : "";
        }

        var isKnown = rdb.TryBegin(type, out var kind);
        while (isKnown && kind switch
        {
            RdbKind.Hash => rdb.TryNextField(out _, out _),
            RdbKind.SortedSet => rdb.TryNextMember(out _, out _),
            _ => rdb.TryNext(out _),
        })
        {
        }

        return rdb.Failure is not null ? "" : kind switch
        {
            RdbKind.String => "string",
            RdbKind.List => "list",
            RdbKind.Set => "set",
            RdbKind.Hash => "hash",
            _ => "zset",
        };
    }

    /// <summary>
    /// False if a piece was not taken. Fields that have expired by <paramref name="nowMs"/> are left out.
    /// </summary>
    public bool Send(StoredValue value, long nowMs)
    {
        var rdb = value.Open();
        if (RdbStream.IsStream(value.Type, rdb.Dialect))
        {
            // No command can set all of a group's state, so the groups are restored first, on a stream without entries.
            using var groups = new StreamGroupsPayload();
            var first = value.Open();
            RdbStream.Read(ref first, value.Type, groups);
            _piece.Add(Command("RESTORE", key, Text(0), groups.ToPayload()));
            RdbStream.Read(ref rdb, value.Type, this);
        }
        else if (rdb.TryBegin(value.Type, out var kind))
        {
            while (!_isLost && TryAddElement(ref rdb, kind, nowMs))
            {
            }
        }

        EndPiece();
        return rdb.Failure is { } failure ? throw new ImportStopped($"a value cannot be read: {failure}.") : !_isLost;
    }

    public override void Field(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => Add("XADD", name, value);

    public override void Entry(StreamId id, bool startsNode)
    {
        _open.Insert(2, Text(id));
        EndCommand();
        EndPieceIfFull();
    }

    public override void Counters(StreamId lastId, long entriesAdded, StreamId maxDeletedId) => _piece.Add(Command(
        "XSETID", key, Text(lastId), "ENTRIESADDED"u8.ToArray(), Text(entriesAdded), "MAXDELETEDID"u8.ToArray(),
            Text(maxDeletedId)));

    private static byte[] Text(StreamId id) => Encoding.ASCII.GetBytes(id.ToString());

    private bool TryAddElement(scoped ref RdbReader rdb, RdbKind kind, long nowMs)
    {
        switch (kind)
        {
            case RdbKind.String when rdb.TryNext(out var text):
                for (var at = 0; at < text.Length && !_isLost; at += PieceBytes)
                {
                    Add("APPEND", text.Slice(at, Math.Min(PieceBytes, text.Length - at)));
                    EndPiece();
                }

                break;
            case RdbKind.List or RdbKind.Set when rdb.TryNext(out var element):
                Add(kind == RdbKind.List ? "RPUSH" : "SADD", element);
                break;
            case RdbKind.SortedSet when rdb.TryNextMember(out var member, out var score):
                Add("ZADD", Score(score), member);
                break;
            case RdbKind.Hash when rdb.TryNextField(out var field, out var value, out var expireAtMs):
                AddField(field, value, expireAtMs, nowMs);
                break;
            default:
                return false;
        }

        EndPieceIfFull();
        return true;
    }

    private void AddField(ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, long expireAtMs, long nowMs)
    {
        if (expireAtMs <= nowMs)
        {
            return;
        }

        Add("HSET", field, value);
        if (expireAtMs != RdbReader.NoExpiry)
        {
            _afterOpen.Add(Command("HPEXPIREAT", key, Text(expireAtMs), "FIELDS"u8.ToArray(), Text(1), _open[^2]));
            _bytes += 6 * ArgumentBytes;
        }
    }

    private void Add(string name, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        Add(name, first);
        Add(name, second);
    }

    /// <summary>One more argument of the command that is being built.</summary>
    private void Add(string name, ReadOnlySpan<byte> argument)
    {
        if (_open.Count == 0)
        {
            _open.AddRange(Encoding.ASCII.GetBytes(name), key);
            _bytes += key.Length + (2 * ArgumentBytes);
        }

        _open.Add(argument.ToArray());
        _bytes += argument.Length + ArgumentBytes;
    }

    private void EndCommand()
    {
        _piece.AddRange(_open.Count == 0 ? [] : [new([.. _open]), .. _afterOpen]);
        _open.Clear();
        _afterOpen.Clear();
    }

    private void EndPieceIfFull()
    {
        if (_bytes >= PieceBytes)
        {
            EndPiece();
        }
    }

    private void EndPiece()
    {
        EndCommand();
        _isLost = _isLost || (_piece.Count > 0 && !trySend(_piece));
        (_piece, _bytes) = ([], 0);
    }
}
