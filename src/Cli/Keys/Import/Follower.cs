using System.Globalization;
using System.Text;
using Trefoil.Cli.Output;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys.Import;

/// <summary>Applies one source's stream of writes to the target, on a thread of its own.</summary>
internal sealed class Follower(
    SourceShard shard, SourceCalls source, ImportTarget target, Recopier recopier, ImportPlan plan, ImportReport report)
{
    private const int BatchCommands = 2000;
    private const int BatchBytes = 1 << 20;

    /// <summary>A transaction of the source stays in one batch, unless it is this many times as large.</summary>
    private const int TransactionFactor = 16;

    private readonly WriteBatch _batch = new(target, recopier, shard.Expiries!, plan);
    private long _offset = shard.Link.Applied;
    private int _commands;
    private int _database = shard.FirstDatabase;
    private bool _isInTransaction;

    /// <summary>Returns once the stream is applied up to the shard's end, which is set at the cut-over.</summary>
    public void Run(CancellationToken cancellation)
    {
        var parser = new CommandParser { Limits = new() { MaxBulk = Array.MaxLength } };
        var (buffer, start, end) = (new byte[BatchBytes], 0, 0);
        while (shard.Link.Applied < shard.End)
        {
            cancellation.ThrowIfCancellationRequested();
            var status = parser.Read(buffer.AsSpan(start..end), out var consumed);
            _offset += consumed;
            if (status == ParseStatus.Command)
            {
                Take(SourceWrite.Parse(parser.Line ?? buffer.AsSpan(start), parser.Ranges.AsSpan(0, parser.Count)),
                    cancellation);
                var factor = _isInTransaction ? TransactionFactor : 1;
                if (_commands >= BatchCommands * factor || _offset - shard.Link.Applied >= BatchBytes * factor)
                {
                    Flush(cancellation);
                }
            }

            start += consumed;
            if (status == ParseStatus.Error || end - start == Array.MaxLength)
            {
                throw new ImportStopped(
                    $"a command of {source.Node} at offset {_offset} cannot be read: {parser.Error}");
            }

            if (status == ParseStatus.Incomplete)
            {
                var room = end - start < buffer.Length ? buffer
                    : new byte[Math.Min(2L * buffer.Length, Array.MaxLength)];
                buffer.AsSpan(start..end).CopyTo(room);
                (buffer, start, end) = (room, 0, end - start);
                end += Read(buffer.AsSpan(end), cancellation);
            }
        }
    }

    private int Read(Span<byte> into, CancellationToken cancellation)
    {
        var count = shard.Stream.Read(into);
        if (count == 0)
        {
            if (!_isInTransaction)
            {
                Flush(cancellation);
            }

            shard.Stream.Wait(SourceShard.Tick, cancellation);
        }

        return count;
    }

    private void Flush(CancellationToken cancellation)
    {
        _batch.Run(cancellation);
        recopier.Run(_offset, cancellation);
        report.Add(Tally.Commands, _commands);
        (_commands, shard.Link.Applied) = (0, _offset);
    }

    private void Take(SourceWrite write, CancellationToken cancellation)
    {
        switch (write.Name)
        {
            case "PING" or "REPLCONF" or "PUBLISH" or "SPUBLISH" or "SCRIPT":
                return;
            case "MULTI" or "EXEC":
                _isInTransaction = write.Name == "MULTI";
                return;
            case "SELECT":
                _database = Number(write, 1);
                return;
            case "XCFGSET" or "XIDMPRECORD":
                report.TellOnce("the state of Redis' idempotent stream producers is left out");
                return;
            case "RESTORE-ASKING" or "CLUSTER" or "TRIMSLOTS" or "SFLUSH":
                throw shard.Moving();
            case "FLUSHALL" or "FLUSHDB" or "SWAPDB":
                _batch.Run(cancellation);
                ChangeDatabases(write, cancellation);
                break;
            case "FUNCTION":
                ChangeFunctions(write, cancellation);
                break;
            default:
                TakeKeyed(write, cancellation);
                break;
        }

        _commands++;
        shard.NoteWrite();
    }

    private void TakeKeyed(SourceWrite write, CancellationToken cancellation)
    {
        var options = Enumerable.Range(3, write.Name == "COPY" ? Math.Max(0, write.Words.Length - 3) : 0);
        if (write.Name == "MOVE" || options.Any(i => write.Word(i) == "DB"))
        {
            var at = write.Name == "MOVE" ? 2 : options.Last(i => write.Word(i) == "DB") + 1;
            recopier.Request(new(Number(write, at), write.Words[write.Name == "MOVE" ? 1 : 2]), _offset);
            if (write.Name == "MOVE")
            {
                recopier.Request(new(_database, write.Words[1]), _offset);
            }
        }
        else if (write.Name is "EVAL" or "EVALSHA")
        {
            throw Unknown(write, "Set lua-replicate-commands to yes there.");
        }
        else if (plan.TargetOf((ulong)_database) is not { } database)
        {
            return;
        }
        else if (plan.ProblemOf(database) is { } problem)
        {
            throw new ImportStopped(problem);
        }
        else if (Translation.IsRedisStreamCommand(write) || write.FindKeys() is { Count: > 0 })
        {
            _batch.Add(write, _database, _offset);
        }
        else
        {
            TakeUnknown(write, cancellation);
        }
    }

    /// <summary>Asks the source for the keys of an unknown command.</summary>
    private void TakeUnknown(SourceWrite write, CancellationToken cancellation)
    {
        var question = new SourceWrite(["COMMAND", "GETKEYS", .. write.Words]).ToCommand();
        if (source.CallAsync(question, cancellation).GetAwaiter().GetResult().Items is { Count: > 0 } keys)
        {
            foreach (var name in keys.Select(key => Encoding.Latin1.GetString(key.Bytes.GetValueOrDefault().Span)))
            {
                if (!recopier.IsForeign(new(_database, name)))
                {
                    recopier.Request(new(_database, name), _offset);
                }
            }

            return;
        }

        report.TellOnce(plan.SkipsUnsupported ? $"the command {write.Name} is left out"
            : throw Unknown(write, "--skip-unsupported leaves such commands out."));
    }

    private void ChangeFunctions(SourceWrite write, CancellationToken cancellation)
    {
        // Each shard of the source sends these, and a lost one is sent again, so they must be repeatable.
        var repeatable = write.Word(1) switch
        {
            "LOAD" => new("FUNCTION", "LOAD", "REPLACE", write.Words[^1]),
            "RESTORE" when write.Word(3) != "FLUSH" => new([.. write.Words.Take(3), "REPLACE"]),
            _ => write,
        };
        var replies = target.EverywhereAsync(0, repeatable.ToCommand(), cancellation).GetAwaiter().GetResult();
        if (replies.Find(reply => reply.IsError && reply.Text != "ERR Library not found") is { } error)
        {
            throw target.Refusal(error, $"FUNCTION {write.Word(1)}");
        }
    }

    private void ChangeDatabases(SourceWrite write, CancellationToken cancellation)
    {
        if (write.Name != "SWAPDB")
        {
            var all = Enumerable.Range(
                0, plan.TargetIsSharded || plan.SourceDatabase is not null ? 1 : Tables.Databases);
            foreach (var database in all.Where(
                one => write.Name == "FLUSHALL" || one == plan.TargetOf((ulong)_database)))
            {
                Clear(database, cancellation);
            }

            recopier.RequestAllAhead(_offset, database => database);
            return;
        }

        var (first, second) = (Number(write, 1), Number(write, 2));
        if (first == second || (plan.TargetOf((ulong)first) ?? plan.TargetOf((ulong)second)) is null)
        {
            return;
        }

        // This puts the pending keys ahead of the stream, so they are copied again in both databases.
        recopier.Run(shard.Link.Applied, cancellation);
        var unit = new WriteUnit(0, [], write.ToCommand());
        if (plan.SourceDatabase is null && plan.ProblemOf(Math.Max(first, second)) is null)
        {
            target.RunAsync([unit], cancellation).GetAwaiter().GetResult();
        }

        if (unit.Replies is not [{ IsError: false }])
        {
            throw Unknown(write, "It needs a standalone target, all databases, and no failover at that moment.");
        }

        recopier.RequestAllAhead(
            _offset, database => database == first ? second : database == second ? first : database);
    }

    /// <summary>One shard of a cluster flushes only its own slots, which the target may have anywhere.</summary>
    private void Clear(int database, CancellationToken cancellation)
    {
        if (shard.Slots is { } slots)
        {
            // A slot that moves during a pass may be missed, so the last pass must find nothing.
            while (target.Primaries(database).Sum(primary => Remove(primary, slots, cancellation)) > 0)
            {
            }
        }
        else if (target.EverywhereAsync(database, new("FLUSHDB", "ASYNC"), cancellation).GetAwaiter().GetResult()
            .Find(reply => reply.IsError) is { } error)
        {
            throw target.Refusal(error, "FLUSHDB");
        }
    }

    private long Remove(WriteUnit primary, bool[] slots, CancellationToken cancellation)
    {
        var (cursor, removed) = ("0", 0L);
        do
        {
            var scan = new WriteUnit(primary.Database, primary.Slot) { IsRepeatable = true };
            scan.Commands.Add(new("SCAN", cursor, "COUNT", "1000"));
            var page = Succeed([scan], "SCAN", cancellation)[0].Replies![0].Items!;
            cursor = page[0].Text!;
            var keys = page[1].Items!.Select(key => key.Bytes!.Value).Where(key => slots[HashSlot.Of(key.Span)]);
            var units = keys.Select(key =>
                new WriteUnit(primary.Database, key.Span, ValuePieces.Command("UNLINK", key)) { IsRepeatable = true });
            removed += Succeed([.. units], "UNLINK", cancellation).Count;
        }
        while (cursor != "0");

        return removed;
    }

    private List<WriteUnit> Succeed(List<WriteUnit> units, string name, CancellationToken cancellation)
    {
        target.RunAsync(units, cancellation).GetAwaiter().GetResult();
        return units.Find(unit => unit.Replies![0].IsError) is { } failed
            ? throw target.Refusal(failed.Replies![0], name) : units;
    }

    private int Number(SourceWrite write, int index) =>
        int.TryParse(write.Word(index), NumberStyles.None, null, out var number) ? number : throw Unknown(write, "");

    private ImportStopped Unknown(SourceWrite write, string remedy) =>
        new($"the source {source.Node} ran {Screen.Safe(write.Name)}, which cannot be followed. {remedy}".TrimEnd());
}
