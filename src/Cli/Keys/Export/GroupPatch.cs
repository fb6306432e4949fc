using Trefoil.Cli.Keys.Import;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.Cli.Keys.Export;

/// <summary>Gives a stream its groups by DUMP and RESTORE, in the selected database. A stream that is copied or renamed
/// may have pending entries that are deleted, and no other command can create those.</summary>
internal sealed class GroupPatch(ValkeyTarget target, byte[] key)
{
    private readonly List<(EffectKind Kind, byte[] Arguments)> _effects = [];

    public void Add(EffectKind kind, ReadOnlySpan<byte> arguments) => _effects.Add((kind, arguments.ToArray()));

    public void Run()
    {
        var expireAtMs = target.Ask("PEXPIRETIME", key).Integer is >= 0 and var atMs ? atMs : Entry.NoExpiry;
        var stream = Read() ?? throw new ImportStopped(
            $"the target {target.Node} gave no usable DUMP of the stream {RefusedKeys.Quote(key)}.");
        _effects.ForEach(effect => StreamEffects.Apply(stream, effect.Kind, effect.Arguments));

        using var value = new RdbWriter();
        value.Byte(RdbStream.Type);
        ValueCodec.WriteBody(value, new KeyEntry(stream.Entry));
        Garbage.Retire(stream.Entry);
        target.Add(ValueCommands.Restore(key, expireAtMs, value.Written));
    }

    private StreamValue? Read() =>
        DumpPayload.TryOpen(target.Ask("DUMP", key).Bytes.GetValueOrDefault().Span, out var value)
        && ValueCodec.Read(value, key, Entry.NoExpiry) is { } entry
            ? StreamValue.Of(entry)
            : null;
}
