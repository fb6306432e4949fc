using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.Cli.Keys.Export;

/// <summary>Repeats the effects on streams. A script does what depends on the stream's contents.</summary>
internal sealed class StreamCommands(ValkeyTarget target)
{
    /// <summary>Count.</summary>
    private const string Trim = "return redis.call('XTRIM', KEYS[1], 'MAXLEN', redis.call('XLEN', KEYS[1]) - ARGV[1])";

    /// <summary>Group, last ID, entries read.</summary>
    private const string SetGroup = """
        redis.pcall('XGROUP', 'CREATE', KEYS[1], ARGV[1], ARGV[2])
        return redis.call('XGROUP', 'SETID', KEYS[1], ARGV[1], ARGV[2], 'ENTRIESREAD', ARGV[3])
        """;

    /// <summary>Group, consumer, ID, time, count. XCLAIM would silently skip a deleted entry.</summary>
    private const string Claim = """
        local ids = redis.call('XCLAIM', KEYS[1], ARGV[1], ARGV[2], 0, ARGV[3],
          'TIME', ARGV[4], 'RETRYCOUNT', ARGV[5], 'FORCE', 'JUSTID')
        return ids[1] or redis.error_reply('ERR the deleted entry ' .. ARGV[3] .. ' cannot become pending')
        """;

    /// <summary>Group, consumer, last ID, time. Claims the entries from the group's position on.</summary>
    private const string Deliver = """
        for _, list in ipairs(redis.call('XINFO', 'GROUPS', KEYS[1])) do
          local group = {}
          for i = 1, #list, 2 do group[list[i]] = list[i + 1] end
          if group.name == ARGV[1] then
            for _, entry in ipairs(redis.call('XRANGE', KEYS[1], '(' .. group['last-delivered-id'], ARGV[3])) do
              redis.call('XCLAIM', KEYS[1], ARGV[1], ARGV[2], 0, entry[1],
                'TIME', ARGV[4], 'RETRYCOUNT', 1, 'FORCE', 'JUSTID')
            end
          end
        end
        """;

    /// <summary>The stream whose counters were just set. If it is a copy, its groups follow.</summary>
    private (int Database, byte[] Key)? _counted;
    private GroupPatch? _groups;

    public void Add(int database, EffectKind kind, byte[] key, ReadOnlySpan<byte> arguments)
    {
        var followsCounters = _counted is { } counted && counted.Database == database && key.SequenceEqual(counted.Key);
        if (followsCounters && kind is EffectKind.SetGroup or EffectKind.SetConsumer)
        {
            (_groups ??= new GroupPatch(target, key)).Add(kind, arguments);
            return;
        }

        EndGroups();
        target.Select(database);
        var reader = new ByteReader(arguments);
        if (kind >= EffectKind.SetGroup)
        {
            ChangeGroup(kind, key, reader.Name(), ref reader);
        }
        else
        {
            ChangeEntries(kind, key, ref reader);
        }

        _counted = kind == EffectKind.SetStreamIds ? (database, key) : null;
    }

    /// <summary>Call before any other command is added.</summary>
    public void EndGroups()
    {
        _groups?.Run();
        (_groups, _counted) = (null, null);
    }

    private void ChangeEntries(EffectKind kind, Word key, ref ByteReader reader)
    {
        switch (kind)
        {
            case EffectKind.AddEntry:
                var (id, _) = (reader.Id(), reader.Bool());
                List<Word> words = [key, id];
                foreach (var field in new StreamEntry(id, PackedFields.Of(reader.Rest)))
                {
                    words.AddRange(field.Field, field.Value);
                }

                target.Add("XADD", [.. words]);
                break;
            case EffectKind.RemoveEntry:
                target.Add("XDEL", key, reader.Id());
                break;
            case EffectKind.TrimStream:
                target.Add("EVAL", Trim, 1, key, reader.Signed());
                break;
            default:
                // Only a group can create a stream without an entry.
                target.Add("XGROUP", "CREATE", key, ValueCommands.Marker, 0, "MKSTREAM");
                target.Add("XGROUP", "DESTROY", key, ValueCommands.Marker);
                target.Add("XSETID", key, reader.Id(), "ENTRIESADDED", reader.Signed(), "MAXDELETEDID", reader.Id());
                break;
        }
    }

    private void ChangeGroup(EffectKind kind, Word key, Word group, ref ByteReader reader)
    {
        switch (kind)
        {
            case EffectKind.SetGroup:
                target.Add("EVAL", SetGroup, 1, key, group, reader.Id(), reader.Signed());
                break;
            case EffectKind.RemoveGroup:
                target.Add("XGROUP", "DESTROY", key, group);
                break;
            case EffectKind.SetConsumer:
                SetConsumer(key, group, ref reader);
                break;
            case EffectKind.RemoveConsumer:
                target.Add("XGROUP", "DELCONSUMER", key, group, reader.Name());
                break;
            case EffectKind.Deliver:
                Advance(key, group, ref reader);
                break;
            default:
                for (StreamId id = default; reader.Remaining > 0;)
                {
                    id = reader.NextId(id);
                    target.Add("XACK", key, group, id);
                }

                break;
        }
    }

    private void SetConsumer(Word key, Word group, ref ByteReader reader)
    {
        Word consumer = reader.Name();
        target.Add("XGROUP", "CREATECONSUMER", key, group, consumer);

        // No command sets when a consumer was seen and active.
        _ = (reader.Signed(), reader.Signed());
        for (Delivery next = default; reader.Remaining > 0;)
        {
            next = reader.NextDelivery(next);
            target.Add("EVAL", Claim, 1, key, group, consumer, next.Id, next.DeliveredMs, next.Deliveries);
        }
    }

    private void Advance(Word key, Word group, ref ByteReader reader)
    {
        var (lastId, entriesRead) = (reader.Id(), reader.Signed());
        Word consumer = reader.Name();
        var (atMs, isNoAck) = (reader.Signed(), reader.Bool());
        target.Add("XGROUP", "CREATECONSUMER", key, group, consumer);
        if (!isNoAck)
        {
            target.Add("EVAL", Deliver, 1, key, group, consumer, lastId, atMs);
        }

        target.Add("XGROUP", "SETID", key, group, lastId, "ENTRIESREAD", entriesRead);
    }
}
