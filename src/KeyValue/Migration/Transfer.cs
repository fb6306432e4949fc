using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Migration;

/// <summary>Sends the captured keys of one MIGRATE, and deletes locally only those that arrived.</summary>
/// <remarks>A key in flight cannot change, so the target gets the current value. If the link breaks before a key's
/// reply, the key stays and may exist on both nodes, as in Redis. A retry then needs REPLACE.</remarks>
internal sealed class Transfer(ShardMember member, Migrations migrations, MigrateRequest request, List<MovingKey> keys)
{
    private const string ConnectFault = "IOERR error or timeout connecting to the client";
    private const string WriteFault = "IOERR error or timeout writing to target instance";
    private const string ReadFault = "IOERR error or timeout reading to target instance";

    /// <summary>Keys sent before reading their replies. Bounded so unread replies cannot stall the target.</summary>
    private const int KeysAtOnce = 1000;

    private readonly CancellationToken _stopping = member.Stopping;

    /// <summary>The gate's term when the keys were captured.</summary>
    private readonly int _term = member.Gate.Term;

    private int _landed;
    private string? _error;
    private ulong _lsn;

    /// <summary>Runs the whole transfer, on any thread. Afterwards none of its keys is in flight.</summary>
    public async Task RunAsync()
    {
        try
        {
            await MoveAsync();
        }
        finally
        {
            Land(keys.Count - _landed, delete: []);
        }
    }

    /// <summary>Writes the reply, on the connection's event loop, after <see cref="RunAsync"/> ends.</summary>
    public void Answer(Connection client, RespWriter reply)
    {
        client.DependsOn(_lsn, _term);
        if (_error is null)
        {
            reply.Ok();
        }
        else
        {
            reply.Error(_error);
        }
    }

    private async Task MoveAsync()
    {
        for (var mayRetry = true; ; mayRetry = false)
        {
            if (await OpenAsync() is not { } link)
            {
                return;
            }

            var fault = await SendAllAsync(link);
            if (fault is null)
            {
                link.Database = _error is null ? request.Database : TargetLink.NoDatabase;
                migrations.Links.Give(link);
                return;
            }

            link.Dispose();

            // An idle link is often dead. Retry on a new one, but only if nothing can have taken effect.
            if (link.TimedOut || !mayRetry || _landed > 0 || _error is not null)
            {
                _error ??= fault;
                return;
            }
        }
    }

    /// <summary>A pooled or new link; null with the error set.</summary>
    private async Task<TargetLink?> OpenAsync()
    {
        if (migrations.Links.Take(request.Host, request.Port) is { } kept)
        {
            return kept;
        }

        var link = migrations.Links.New(request.Host, request.Port);
        if (await link.ConnectAsync(request.Timeout, _stopping))
        {
            return link;
        }

        // Redis notices a refusal only when it writes.
        _error = link.Refused ? WriteFault : ConnectFault;
        link.Dispose();
        return null;
    }

    /// <summary>Returns null, or the error if the link broke.</summary>
    private async Task<string?> SendAllAsync(TargetLink link)
    {
        string? refused = null;
        using var output = new RespWriter();
        for (var preamble = WritePreamble(output, link); _landed < keys.Count; preamble = 0)
        {
            var batch = WriteKeys(output);
            if (!await link.SendAsync(output.WrittenMemory, request.Timeout, _stopping))
            {
                return WriteFault;
            }

            output.Drain(output.Length);
            for (; preamble > 0; preamble--)
            {
                if (await link.ReceiveAsync(request.Timeout, _stopping) is not { } reply)
                {
                    return ReadFault;
                }

                refused ??= reply.IsError ? reply.Text : null;
            }

            if (!await ReadAnswersAsync(link, batch, refused))
            {
                return ReadFault;
            }
        }

        return null;
    }

    private async Task<bool> ReadAnswersAsync(TargetLink link, int count, string? refused)
    {
        var arrived = new List<MovingKey>();
        while (count > 0)
        {
            if (await link.ReceiveAsync(request.Timeout, _stopping) is not { } reply)
            {
                return false;
            }

            // Replies that arrived together are processed as one batch.
            arrived.Clear();
            var answered = 0;
            for (RespReply? next = reply; next is not null; next = answered < count && link.TryReceive(out next) ? next : null)
            {
                var error = refused ?? (next.IsError ? next.Text : null);
                if (error is not null)
                {
                    _error ??= $"ERR Target instance replied with error: {error}";
                }
                else if (!request.Copy)
                {
                    arrived.Add(keys[_landed + answered]);
                }

                answered++;
            }

            Land(answered, arrived);
            count -= answered;
        }

        return true;
    }

    /// <summary>Settles the next keys: deletes those that moved and resumes commands on all of them.</summary>
    private void Land(int count, List<MovingKey> delete)
    {
        var locks = member.Store.Locks;
        using var hold = locks.Enter();
        var landing = keys.GetRange(_landed, count);
        landing.ForEach(key => locks.Join(key.Slot).Recheck());
        if (delete.Count > 0 && member.Store.IsPassive)
        {
            // Another node or cluster is now in charge of the keys. Keep them, as when the outcome is unknown.
            _error ??= member.Store.WriteRefusal ?? "READONLY You can't write against a read only replica.";
            delete = [];
        }

        var nowMs = member.NowMs;
        foreach (var key in delete)
        {
            if (locks.Join(key.Slot) is var table && table.Remove(key.Key, nowMs))
            {
                table.Notify(KeyEvents.Generic, "del"u8, key.Key);
            }
        }

        locks.Commit();
        _lsn = delete.Count > 0 ? locks.LastLsn : _lsn;
        migrations.InFlight.Land(landing.Select(key => key.Key));
        _landed += count;
        var term = member.Gate.Term;
        if (member.Gate.MayRun)
        {
            ReadyKeys.Serve(member, locks, term);
        }
    }

    /// <summary>Writes AUTH and SELECT if needed, and returns the number of replies to expect.</summary>
    private int WritePreamble(RespWriter writer, TargetLink link)
    {
        var count = 0;
        if (request.Authentication.Count > 0)
        {
            writer.Array(1 + request.Authentication.Count);
            writer.Bulk("AUTH"u8);
            foreach (var argument in request.Authentication)
            {
                writer.Bulk(argument);
            }

            count++;
        }

        if (link.Database != request.Database)
        {
            writer.Array(2);
            writer.Bulk("SELECT"u8);
            writer.BulkInteger(request.Database);
            count++;
        }

        return count;
    }

    /// <summary>Writes the next keys as RESTORE-ASKING (valid on an importing slot); returns their count.</summary>
    private int WriteKeys(RespWriter writer)
    {
        var nowMs = member.NowMs;
        var count = Math.Min(KeysAtOnce, keys.Count - _landed);
        foreach (var key in keys.GetRange(_landed, count))
        {
            writer.Array(request.Replace ? 5 : 4);
            writer.Bulk("RESTORE-ASKING"u8);
            writer.Bulk(key.Key);
            writer.BulkInteger(key.ExpireAtMs == Entry.NoExpiry ? 0 : Math.Max(1, key.ExpireAtMs - nowMs));
            writer.Bulk(key.Payload);
            if (request.Replace)
            {
                writer.Bulk("REPLACE"u8);
            }
        }

        return count;
    }
}
