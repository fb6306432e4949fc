using System.Security.Cryptography;
using Trefoil.Cli.Keys.Import;
using Trefoil.Client;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Wire.Rdb;

namespace Trefoil.Cli.Keys.Export;

/// <summary>The commands that have the same result as an effect on one key, other than on a stream.</summary>
internal static class ValueCommands
{
    /// <summary>First position, count, marker. No command removes elements by their position.</summary>
    private const string RemoveElements = """
        local key, first, count = KEYS[1], tonumber(ARGV[1]), tonumber(ARGV[2])
        if first + count == redis.call('LLEN', key) then return redis.call('LTRIM', key, 0, first - 1) end
        for at = first, first + count - 1 do redis.call('LSET', key, at, ARGV[3]) end
        return redis.call('LREM', key, count, ARGV[3])
        """;

    /// <summary>Position, element, marker.</summary>
    private const string InsertElement = """
        local key, at = KEYS[1], tonumber(ARGV[1])
        local displaced = redis.call('LINDEX', key, at)
        if not displaced then return redis.call('RPUSH', key, ARGV[2]) end
        redis.call('LSET', key, at, ARGV[3])
        redis.call('LINSERT', key, 'BEFORE', ARGV[3], ARGV[2])
        return redis.call('LSET', key, at + 1, displaced)
        """;

    /// <summary>A name or element that no client has written.</summary>
    public static Word Marker { get; } = RandomNumberGenerator.GetHexString(32);

    /// <summary>Reads the effect's arguments. Null if its kind is not known.</summary>
    public static RespCommand[]? Of(ref EffectReader effect) => effect.Kind == EffectKind.SetExpiringField
        ? SetExpiringField(effect.Key, effect.Number(), effect.Bytes(), effect.Bytes())
        : OneOf(ref effect) is { } command ? [command] : null;

    public static RespCommand Expire(Word key, long atMs) =>
        atMs == Entry.NoExpiry ? Command("PERSIST", key) : Command("PEXPIREAT", key, Word.Time(atMs));

    public static RespCommand Restore(Word key, long expireAtMs, ReadOnlySpan<byte> typeAndBody)
    {
        var payload = new byte[typeAndBody.Length + DumpPayload.FooterBytes];
        typeAndBody.CopyTo(payload);
        DumpPayload.Seal(payload, RdbVersion.OfType(payload[0]));
        var expiry = expireAtMs == Entry.NoExpiry ? 0 : Word.Time(expireAtMs);
        return Command("RESTORE", key, expiry, payload, "ABSTTL", "REPLACE");
    }

    private static RespCommand? OneOf(ref EffectReader effect)
    {
        Word key = effect.Key;
        return effect.Kind switch
        {
            EffectKind.SetString => Set(key, effect.Number(), effect.Bytes()),
            EffectKind.SetInteger => Set(key, effect.Number(), effect.Number()),
            EffectKind.WriteRange => WriteRange(key, effect.Number(), effect.Bytes()),
            EffectKind.SetExpiry => Expire(key, effect.Number()),
            EffectKind.Remove => Command("UNLINK", key),
            EffectKind.Restore => Restore(key, effect.Number(), effect.Bytes()),
            EffectKind.Rename => Command("RENAME", key, effect.Bytes()),
            EffectKind.Copy => Command("COPY", effect.Bytes(), key, "REPLACE"),
            EffectKind.SetField => Command("HSET", key, effect.Bytes(), effect.Bytes()),
            EffectKind.SetFieldExpiry => ExpireField(key, effect.Number(), effect.Bytes()),
            EffectKind.RemoveField => Command("HDEL", key, effect.Bytes()),
            EffectKind.PushHead => Command("LPUSH", key, effect.Bytes()),
            EffectKind.PushTail => Command("RPUSH", key, effect.Bytes()),
            EffectKind.RemoveElements => Cut(key, effect.Number(), effect.Number()),
            EffectKind.SetElement => Command("LSET", key, effect.Number(), effect.Bytes()),
            EffectKind.InsertElement => Command("EVAL", InsertElement, 1, key, effect.Number(), effect.Bytes(), Marker),
            EffectKind.AddMember => Command("SADD", key, effect.Bytes()),
            EffectKind.RemoveMember => Command("SREM", key, effect.Bytes()),
            EffectKind.SetScore => Command(
                "ZADD", key, ValuePieces.Score(BitConverter.Int64BitsToDouble(effect.Number())), effect.Bytes()),
            EffectKind.RemoveScore => Command("ZREM", key, effect.Bytes()),
            EffectKind.RemoveRanks => RemoveRanks(key, effect.Number(), effect.Number()),
            _ => null,
        };
    }

    private static RespCommand Command(string name, params ReadOnlySpan<Word> words) => Word.Command(name, words);

    private static RespCommand Set(Word key, long expireAtMs, Word value) => expireAtMs == Entry.NoExpiry
        ? Command("SET", key, value)
        : Command("SET", key, value, "PXAT", Word.Time(expireAtMs));

    /// <summary>Without bytes the effect only creates or pads the string, which SETRANGE would not do.</summary>
    private static RespCommand WriteRange(Word key, long offset, ReadOnlySpan<byte> bytes) =>
        !bytes.IsEmpty ? Command("SETRANGE", key, offset, bytes)
        : offset == 0 ? Command("APPEND", key, "")
        : Command("BITFIELD", key, "INCRBY", "u8", (offset - 1) * 8, 0);

    /// <summary>Not HSETEX, which Valkey 9.1 misreads if the key is named "fields".</summary>
    private static RespCommand[] SetExpiringField(Word key, long atMs, Word field, Word value) =>
        [Command("HSET", key, field, value), ExpireField(key, atMs, field)];

    private static RespCommand ExpireField(Word key, long atMs, Word field) => atMs == Entry.NoExpiry
        ? Command("HPERSIST", key, "FIELDS", 1, field)
        : Command("HPEXPIREAT", key, Word.Time(atMs), "FIELDS", 1, field);

    private static RespCommand Cut(Word key, long first, long count) => first == 0
        ? Command("LTRIM", key, count, -1)
        : Command("EVAL", RemoveElements, 1, key, first, count, Marker);

    private static RespCommand RemoveRanks(Word key, long first, long count) =>
        Command("ZREMRANGEBYRANK", key, first, first + count - 1);
}
