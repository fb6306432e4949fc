using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Connections;
using Trefoil.Client;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys.Import;

/// <summary>Re-reads keys from the source when a command cannot be applied or may not have been.</summary>
/// <remarks>A transaction reads the value together with the source's offset. The key is then ahead of the stream, and
/// commands up to that offset must not touch it. So no write is applied twice or missed.</remarks>
internal sealed class Recopier(
    SourceCalls source, SourceShard shard, KeyLoader loader, ImportPlan plan, ImportReport report, TimeProvider time)
{
    private const int KeysAtOnce = 256;

    private readonly HashSet<SourceKey> _due = [];
    private readonly Dictionary<SourceKey, long> _ahead = [];
    private readonly Queue<(SourceKey Key, long Offset)> _byOffset = [];
    private readonly HashSet<SourceKey> _foreign = [];
    private bool? _hasExpireTime;

    /// <summary>Records that the command ending at this offset changed the key but was not applied.</summary>
    public void Request(SourceKey key, long offset)
    {
        if (_ahead.GetValueOrDefault(key, -1) < offset && shard.Serves(key.Bytes)
            && plan.TargetOf((ulong)key.Database) is { } database)
        {
            _due.Add(plan.ProblemOf(database) is { } problem ? throw new ImportStopped(problem) : key);
        }
    }

    /// <summary>Whether the target's value differs from the one seen by the command ending at this offset.</summary>
    public bool IsOutOfStep(SourceKey key, long offset) =>
        _due.Contains(key) || _ahead.GetValueOrDefault(key, -1) >= offset || !shard.Serves(key.Bytes);

    /// <summary>Whether the key had a skipped type and only unknown commands have touched it since.</summary>
    public bool IsForeign(SourceKey key) => _foreign.Contains(key);

    public void Touch(SourceKey key) => _foreign.Remove(key);

    /// <summary>Requeues the keys ahead of the stream, since a flush or swap at the target also hit them.</summary>
    public void RequestAllAhead(long offset, Func<int, int> swapped)
    {
        var keys = _ahead.Where(pair => pair.Value >= offset).Select(pair => pair.Key).ToList();
        _ahead.Clear();
        _foreign.Clear();
        keys.ForEach(key => Request(key, offset));
        keys.ForEach(key => Request(key with { Database = swapped(key.Database) }, offset));
    }

    /// <summary>Copies all pending keys, and forgets those that the stream has caught up with.</summary>
    public void Run(long applied, CancellationToken cancellation)
    {
        while (_byOffset.TryPeek(out var oldest) && oldest.Offset <= applied)
        {
            _ = _ahead.GetValueOrDefault(_byOffset.Dequeue().Key) <= applied && _ahead.Remove(oldest.Key);
        }

        foreach (var chunk in _due.GroupBy(key => key.Database).SelectMany(keys => keys.Chunk(KeysAtOnce)))
        {
            for (var start = time.GetTimestamp(); !TryCopy(chunk, cancellation);)
            {
                if (time.GetElapsedTime(start) > Timeouts.Progress)
                {
                    throw new ImportStopped(SourceCalls.Explain(source.Node, source.Failure));
                }

                Task.Delay(Timeouts.Glance / 4, time, cancellation).GetAwaiter().GetResult();
            }
        }

        _due.Clear();
    }

    private static RespCommand Of(string name, SourceKey key) => new SourceWrite(name, key.Name).ToCommand();

    /// <summary>False if the source is unreachable or busy.</summary>
    private bool TryCopy(SourceKey[] keys, CancellationToken cancellation)
    {
        RespReply? Next() => source.ReceiveAsync(cancellation).GetAwaiter().GetResult();

        // Redis has PEXPIRETIME since 7.0.
        _hasExpireTime ??= source.TryCallAsync(new("COMMAND", "INFO", "PEXPIRETIME"), cancellation).GetAwaiter()
            .GetResult()
            is { } known ? known.Items is not [{ Items: null }] : null;
        var commands = keys.SelectMany(key => new RespCommand[]
        {
            new("MULTI"), Of("DUMP", key), Of(_hasExpireTime == false ? "PTTL" : "PEXPIRETIME", key),
            SourceCalls.Replication, new("EXEC"),
        });
        var select = new RespCommand("SELECT", Say.Number(keys[0].Database));
        var isWhole = source.SendAsync(commands.Prepend(select), cancellation).GetAwaiter().GetResult()
            && IsUsable([Next()], keys[0]);
        foreach (var key in keys)
        {
            RespReply?[] replies = [Next(), Next(), Next(), Next(), Next()];
            if ((isWhole = isWhole && IsUsable(replies, key)) && replies[^1]!.Items
                is [var payload, var expiry, var info])
            {
                IsUsable([payload, expiry], key);
                Store(key, payload.Bytes, expiry.Integer, shard.Link.OffsetOf(info));
            }
        }

        loader.Flush();
        return isWhole;
    }

    private bool IsUsable(RespReply?[] replies, SourceKey key) =>
        Array.Find(replies, reply => reply?.IsError == true)?.Text is not { } error ? replies[^1] is not null
        : error.Split(' ')[0] is "BUSY" or "LOADING" or "CLUSTERDOWN" or "MASTERDOWN" ? false
        : throw new ImportStopped($"{RefusedKeys.Quote(key.Bytes)} must be copied again, but "
            + SourceCalls.Explain(source.Node, error).Message);

    private void Store(SourceKey key, ReadOnlyMemory<byte>? payload, long expiry, long offset)
    {
        long? expireAtMs = expiry < 0 ? null
            : expiry + (_hasExpireTime == false ? time.GetUtcNow().ToUnixTimeMilliseconds() : 0);
        _ahead[key] = offset;
        _byOffset.Enqueue((key, offset));
        report.Add(Tally.Recopied);
        if (loader.Replace(plan.TargetOf((ulong)key.Database)!.Value, key.Bytes, payload, expireAtMs)
            is not { } foreign)
        {
            return;
        }

        report.Refuse((ulong)key.Database, key.Bytes, $"Trefoil has no {foreign}");
        _foreign.Add(plan.SkipsUnsupported ? key : throw new ImportStopped(
            "the source now has a key of a type that Trefoil does not have. --skip-unsupported leaves such keys out."));
    }
}
