using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Sharding;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Migration;

/// <summary>MIGRATE: moves keys to another node while commands on them wait.</summary>
internal sealed class MigrateCommand(Migrations migrations)
{
    public IEnumerable<CommandBinding> Bindings => [new("migrate", Migrate)];

    /// <summary>Under the slot's lock, captures the values and marks the keys. Sending is deferred.</summary>
    private void Migrate(CommandContext context)
    {
        if (!MigrateRequest.TryParse(context, out var request))
        {
            return;
        }

        if (context.Slot >= 0 && context.Member.View.Topology.MigrationOf(Tables.SlotOf(context.Slot)) is { } migration)
        {
            context.Reply.Error(Refusals.Moving(context.Slot, migration.Id));
            return;
        }

        // Without a slot there is no key: KEYS was the last argument.
        var moving = context.Slot < 0 ? [] : Take(context);
        if (moving.Count == 0)
        {
            context.Reply.Simple("NOKEY"u8);
            return;
        }

        var transfer = new Transfer(context.Member, migrations, request, moving);
        context.Defer(RunAsync(context.Client, transfer, migrations.Links.Connector is null));
    }

    private static async ValueTask<Action<RespWriter>> RunAsync(Connection client, Transfer transfer, bool isOnPool)
    {
        if (isOnPool)
        {
            await Task.Run(transfer.RunAsync);
        }
        else
        {
            // Single-threaded mode: continue on this thread after the slot's lock is released.
            await Task.Yield();
            await transfer.RunAsync();
        }

        return reply => transfer.Answer(client, reply);
    }

    private List<MovingKey> Take(CommandContext context)
    {
        var (first, count) = MovableKeys.OfMigrate(context.Words, 0);
        var moving = new List<MovingKey>();
        using var writer = new RdbWriter();
        for (var i = first; i < first + count; i++)
        {
            var entry = context.Table(i).Read(context[i], context.NowMs);

            // A key named twice moves once.
            if (!entry.Exists || context[i].ToArray() is var key && !migrations.InFlight.Add(key))
            {
                continue;
            }

            writer.Clear();
            ValueCodec.WritePayload(writer, entry);
            moving.Add(new MovingKey(context.Table(i).Slot, key, writer.Written.ToArray(), entry.ExpireAtMs));
        }

        return moving;
    }
}

/// <summary>A key in flight: its table, its value as a DUMP payload, and when it expires (unix milliseconds).</summary>
internal sealed record MovingKey(int Slot, byte[] Key, byte[] Payload, long ExpireAtMs);
