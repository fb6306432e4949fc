using Trefoil.Admin.Snapshots;
using Trefoil.Client;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys.Import;

/// <summary>The location of an RDB value's body in a file or payload, with the RDB version.</summary>
internal readonly record struct StoredValue(int Version, byte Type, long Offset, long Length, RdbFileRead Read)
{
    /// <summary>Redis' hashes with field expiry are its types 22 to 25, and Valkey's is 22.</summary>
    public bool HasFieldExpiry => Type is >= RdbType.HashExpiring and <= RdbType.RedisHashListpack;

    /// <summary>Those of its file.</summary>
    public Dictionary<ulong, HashTemplate>? Templates { get; init; }

    public RdbReader Open()
    {
        var (offset, read) = (Offset, Read);
        var rdb = new RdbFile(Length, (at, into) => read(offset + at, into)).OpenPart();
        (rdb.Dialect, rdb.Templates) = (RdbVersion.DialectOf(Version), Templates);
        return rdb;
    }
}

/// <summary>Writes whole keys to the target: small ones in batches of RESTORE, large ones in pieces.</summary>
/// <remarks>One batch is in flight while the next is read. The target is null in a dry run without one.</remarks>
internal sealed class KeyLoader(
    ImportTarget? target, ImportPlan plan, ImportReport report, TimeProvider time, CancellationToken cancellation)
{
    private const int BatchKeys = 2000;
    private const int BatchBytes = 2 << 20;

    private static readonly RetrySchedule Resends = RetrySchedule.Times(10);
    private static readonly ReadOnlyMemory<byte> Restore = "RESTORE"u8.ToArray(), Absolute = "ABSTTL"u8.ToArray();
    private static readonly ReadOnlyMemory<byte> Overwrite = "REPLACE"u8.ToArray();

    private List<WriteUnit> _batch = [];
    private long _batchBytes;
    private Task _sending = Task.CompletedTask;
    private bool _isRecopying;

    /// <summary>Records every key that has an expiry, when the source is followed.</summary>
    public ExpiryFilter? Expiries { get; init; }

    /// <summary>The batch in flight.</summary>
    public Task Sending => _sending;

    private bool Replaces => plan.Replaces || plan.Follows;

    public void Add(int database, byte[] key, StoredValue value, long? expireAtMs)
    {
        Expiries?.Add(key, value.HasFieldExpiry ? Import.Expiries.Fields
            : expireAtMs is null ? Import.Expiries.None : Import.Expiries.Key);
        if (expireAtMs <= time.GetUtcNow().ToUnixTimeMilliseconds())
        {
            Drop(database, key);
        }
        else if (plan.IsDryRun && (target is null || Replaces || plan.TargetWasEmpty))
        {
            Count(Tally.Stored);
        }
        else if (plan.IsDryRun)
        {
            Enqueue(database, key, new("EXISTS"u8.ToArray(), key));
        }
        else if (value.Length > ValuePieces.PieceBytes)
        {
            AddLarge(database, key, value, expireAtMs);
        }
        else
        {
            ReadOnlyMemory<byte>[] words =
                [Restore, key, ValuePieces.Text(expireAtMs ?? 0), PayloadOf(value), Absolute, Overwrite];
            Enqueue(database, key, new(words.AsSpan(0, Replaces ? 6 : 5)));
        }
    }

    /// <summary>Replaces a key with the source's DUMP. Returns its type name if unsupported, else null.</summary>
    public string? Replace(int database, byte[] key, ReadOnlyMemory<byte>? payload, long? expireAtMs)
    {
        _isRecopying = true;
        if (payload is not { } bytes)
        {
            Drop(database, key);
            return null;
        }

        if (!DumpPayload.TryOpenAnyVersion(bytes.Span, out var body))
        {
            throw new ImportStopped($"the source's DUMP of {RefusedKeys.Quote(key)} is damaged.");
        }

        var rdb = new RdbReader(body) { Dialect = DumpPayload.DialectOf(bytes.Span) };
        if (RdbWalker.BeginPayload(ref rdb, out var type) is { } foreign)
        {
            Drop(database, key);
            return foreign;
        }

        var value = new StoredValue(DumpPayload.VersionOf(bytes.Span), type, rdb.Offset, rdb.Remaining, Read);
        if (!RdbVersion.IsKnown(value.Version) && ValuePieces.Skip(ref rdb, type) == "")
        {
            throw new ImportStopped($"the source's DUMP of {RefusedKeys.Quote(key)} has "
                + $"{RdbVersion.TooNew(value.Version)}, and cannot be read: {rdb.Failure}.");
        }

        Add(database, key, value, expireAtMs);
        return null;

        int Read(long offset, Span<byte> into)
        {
            var part = bytes.Span.Slice((int)offset, Math.Min(into.Length, bytes.Length - (int)offset));
            part.CopyTo(into);
            return part.Length;
        }
    }

    /// <summary>Returns once the target has replied for every key added.</summary>
    public void Flush()
    {
        Send();
        _sending.GetAwaiter().GetResult();
    }

    private static byte[] PayloadOf(StoredValue value)
    {
        if (RdbType.NeedsTemplate(value.Type))
        {
            return PlainHashOf(value);
        }

        var payload = new byte[1 + value.Length + DumpPayload.FooterBytes];
        payload[0] = value.Type;
        value.Read(value.Offset, payload.AsSpan(1, (int)value.Length));
        DumpPayload.Seal(payload, RdbVersion.NearestKnown(value.Version));
        return payload;
    }

    private static byte[] PlainHashOf(StoredValue value)
    {
        using var fields = new RdbWriter();
        var rdb = value.Open();
        var count = 0UL;
        for (rdb.TryBegin(value.Type, out _); rdb.TryNextField(out var field, out var text); count++)
        {
            fields.String(field);
            fields.String(text);
        }

        using var payload = new RdbWriter();
        payload.Byte(RdbType.Hash);
        payload.Count(count);
        payload.Raw(fields.Written);
        DumpPayload.Seal(payload);
        return payload.Written.ToArray();
    }

    private void Count(Tally tally) => report.Add(tally, _isRecopying ? 0 : 1);

    /// <summary>Handles a key that is missing or expired at the source.</summary>
    private void Drop(int database, byte[] key)
    {
        Count(Tally.Expired);
        if (_isRecopying)
        {
            Enqueue(database, key, new("UNLINK"u8.ToArray(), key));
        }
    }

    private void Enqueue(int database, byte[] key, RespCommand command)
    {
        _batch.Add(new(database, key, command) { IsRepeatable = true });
        _batchBytes += command.Arguments.Sum(argument => argument.Length);
        if (_batch.Count >= BatchKeys || _batchBytes >= BatchBytes)
        {
            Send();
        }
    }

    private void Send()
    {
        _sending.GetAwaiter().GetResult();
        var batch = _batch;
        (_batch, _batchBytes) = ([], 0);
        _sending = batch.Count == 0 ? _sending : Task.Run(
            async () =>
            {
                await target!.RunAsync(batch, cancellation);
                batch.ForEach(
                    unit => Settle(unit.Database, unit.Commands[0].Arguments[1].Span, unit.Replies![0], unit.WasLost));
            },
            cancellation);
    }

    private void Settle(int database, ReadOnlySpan<byte> key, RespReply reply, bool wasLost)
    {
        if (!reply.IsError)
        {
            Count(reply.Integer > 0 && plan.IsDryRun ? Tally.Existing : Tally.Stored);
        }
        else if (reply.Text!.StartsWith("BUSYKEY", StringComparison.Ordinal))
        {
            // Our own first attempt may have created the key. That is certain only if the target was empty.
            Count(wasLost && plan.TargetWasEmpty ? Tally.Stored : Tally.Existing);
        }
        else if (reply.Text == "ERR Bad data format" && !plan.Follows)
        {
            report.Refuse((ulong)database, key, "its value is empty or not valid");
        }
        else
        {
            throw target!.Refusal(reply, RefusedKeys.Quote(key));
        }
    }

    /// <summary>Builds the value under a temporary name in the same slot, so the key appears atomically.</summary>
    private void AddLarge(int database, byte[] key, StoredValue value, long? expireAtMs)
    {
        Flush();
        var pieces = new ScratchKey(target!, database, key, cancellation);
        var outcome = !Replaces && pieces.KeyExists() ? Tally.Existing : (Tally?)null;
        for (var attempt = 0; outcome is null && Resends.MayRetry(attempt); attempt++)
        {
            outcome = pieces.Write(value, expireAtMs, Replaces, time.GetUtcNow().ToUnixTimeMilliseconds());
        }

        Count(outcome ?? throw new ImportStopped($"{RefusedKeys.Quote(key)} ({Say.Bytes(value.Length)}) was sent "
            + $"{Resends.MaxAttempts} times, and the target lost or evicted it each time. The key was not written."));
    }
}
