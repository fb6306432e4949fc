using System.Text;
using Trefoil.Client;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys.Import;

/// <summary>Where a large value is built, piece by piece, before it is renamed to its key.</summary>
/// <remarks>It has an expiry until then, so an import that is killed leaves nothing for long.</remarks>
internal sealed class ScratchKey(ImportTarget target, int database, byte[] key, CancellationToken cancellation)
{
    private const int LongestPrefix = 200;
    private const long LifeSeconds = 600;

    private readonly byte[] _name = NameFor(key);
    private bool _exists;
    private bool _mayBeRenamed;

    private RespCommand KeepAlive => ValuePieces.Command("EXPIRE", _name, ValuePieces.Text(LifeSeconds));

    /// <summary>
    /// A name in the key's slot. It begins as the key does, so the same ACL patterns are likely to match.
    /// </summary>
    public static byte[] NameFor(byte[] key)
    {
        var (slot, suffix) =
            (HashSlot.Of(key), ":trefoil-import-" + Path.GetFileNameWithoutExtension(Path.GetRandomFileName()));
        for (var number = 0; ; number++)
        {
            byte[] name = [.. key.AsSpan(0, Math.Min(key.Length, LongestPrefix)),
                .. Encoding.ASCII.GetBytes($"{suffix}{number}")];
            if (HashSlot.Of(name) == slot)
            {
                return name;
            }
        }
    }

    public bool KeyExists() => Run([ValuePieces.Command("EXISTS", key)], isRepeatable: true)![0].Integer > 0;

    /// <summary>Null if a piece was lost or may have been: the caller then begins again.</summary>
    public Tally? Write(StoredValue value, long? expireAtMs, bool replaces, long nowMs)
    {
        _exists = false;
        Run([ValuePieces.Command("UNLINK", _name)], isRepeatable: true);
        if (!new ValuePieces(_name, TryAdd).Send(value, nowMs))
        {
            return null;
        }

        List<RespCommand> last = replaces ? [ValuePieces.Command("UNLINK", key)] : [];
        if (!_exists)
        {
            return Run([.. last, KeepAlive]) is null ? null : Tally.Expired;
        }

        // The expiry is set first, because the key may be somebody else's.
        var replies = Run(
            [
                ValuePieces.Command("PERSIST", _name), .. last,
                .. expireAtMs is { } at ? [ValuePieces.Command("PEXPIREAT", _name, ValuePieces.Text(at))]
                    : Array.Empty<RespCommand>(),
                ValuePieces.Command("RENAMENX", _name, key), ValuePieces.Command("UNLINK", _name),
            ]);
        _mayBeRenamed |= replies is null;
        return replies is null || replies[0].Integer == 0 ? null
            : replies[^2].IsError ? Tally.Expired
            : replies[^2].Integer == 1 || _mayBeRenamed ? Tally.Stored
            : Tally.Existing;
    }

    /// <summary>The first EXPIRE tells whether the earlier pieces are still there.</summary>
    private bool TryAdd(List<RespCommand> piece)
    {
        var isWhole = Run([KeepAlive, .. piece, KeepAlive]) is { } replies && (replies[0].Integer == 1) == _exists;
        _exists = true;
        return isWhole;
    }

    private IReadOnlyList<RespReply>? Run(List<RespCommand> commands, bool isRepeatable = false)
    {
        var unit = new WriteUnit(database, key, commands) { IsRepeatable = isRepeatable };
        target.RunAsync([unit], cancellation).GetAwaiter().GetResult();
        return unit.Replies?.FirstOrDefault(reply => reply.IsError && reply.Text != "ERR no such key") is { } error
            ? throw target.Refusal(error, RefusedKeys.Quote(key))
            : unit.Replies;
    }
}
