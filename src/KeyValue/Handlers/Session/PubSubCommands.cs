using System.Globalization;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.PubSub;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Session;

/// <summary>The subscribe, unsubscribe and publish commands, PUBSUB, and TREFOIL.DELIVER between nodes.</summary>
internal sealed class PubSubCommands(Guard guard, PubSubHub hub, PublishLinks links)
{
    public IEnumerable<CommandBinding> Bindings =>
    [
        new("subscribe", context => Subscribe(context, SubscriptionKind.Channel, "subscribe")),
        new("psubscribe", PSubscribe),
        new("ssubscribe", SSubscribe),
        new("unsubscribe", context => Unsubscribe(context, SubscriptionKind.Channel, "unsubscribe")),
        new("punsubscribe", context => Unsubscribe(context, SubscriptionKind.Pattern, "punsubscribe")),
        new("sunsubscribe", context => Unsubscribe(context, SubscriptionKind.Shard, "sunsubscribe")),
        new("publish", context => Publish(context, isOfShard: false)),
        new("trefoil.deliver", context => context.Reply.Integer(hub.Publish(context[1], context[2]))),
        new("trefoil.events", LimitSources),
        new("spublish", context => Publish(context, isOfShard: true)),
        new("pubsub|channels", context => Channels(context, SubscriptionKind.Channel)),
        new("pubsub|shardchannels", context => Channels(context, SubscriptionKind.Shard)),
        new("pubsub|numsub", context => Receivers(context, SubscriptionKind.Channel)),
        new("pubsub|shardnumsub", context => Receivers(context, SubscriptionKind.Shard)),
        new("pubsub|numpat", context => context.Reply.Integer(hub.Names(SubscriptionKind.Pattern, all: true).Count)),
        new("pubsub|help", HelpText.Subcommands),
    ];

    private void LimitSources(CommandContext context)
    {
        // The command has no_auth so that a gateway can send it whatever the user's permissions.
        if (guard.UserOf(context.Client) is null)
        {
            context.Reply.Error(Guard.NoAuth);
        }
        else if (context.Is(1, "ONLY"u8) || context.Is(1, "NONE"u8))
        {
            context.Client.Hears = context.Is(1, "ONLY"u8) ? MessageSources.KeyEvents : MessageSources.Publishers;
            context.Reply.Ok();
        }
        else
        {
            context.SyntaxError();
        }
    }

    private void PSubscribe(CommandContext context)
    {
        for (var i = 1; i < context.Count; i++)
        {
            if (!context.AcceptsPattern(context[i]))
            {
                return;
            }
        }

        Subscribe(context, SubscriptionKind.Pattern, "psubscribe");
    }

    private void SSubscribe(CommandContext context)
    {
        if (context.Client.Running is not null)
        {
            context.Reply.Error("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client"u8);
            return;
        }

        Subscribe(context, SubscriptionKind.Shard, "ssubscribe");
    }

    private void Subscribe(CommandContext context, SubscriptionKind kind, string verb)
    {
        for (var i = 1; i < context.Count; i++)
        {
            Tell(context, verb, context[i].ToArray(), hub.Subscribe(context.Client, kind, context[i]));
        }
    }

    private void Unsubscribe(CommandContext context, SubscriptionKind kind, string verb)
    {
        for (var i = 1; i < context.Count; i++)
        {
            Tell(context, verb, context[i].ToArray(), hub.Unsubscribe(context.Client, kind, context[i]));
        }

        if (context.Count > 1)
        {
            return;
        }

        var names = hub.NamesOf(context.Client, kind);
        foreach (var name in names)
        {
            Tell(context, verb, name, hub.Unsubscribe(context.Client, kind, name));
        }

        if (names.Length == 0)
        {
            Tell(context, verb, null, context.Client.Subscriptions?.Shown(kind) ?? 0);
        }
    }

    /// <summary>Sent even to clients that have turned replies off, as in Redis.</summary>
    private static void Tell(CommandContext context, string verb, byte[]? name, int count)
    {
        if (verb.EndsWith("unsubscribe", StringComparison.Ordinal) && context.Client.Replies == ReplyMode.On)
        {
            // Another thread may just have published. After the confirmation, its message would look like a reply.
            context.Client.TakeMail();
        }

        using var writer = new RespWriter { Protocol = context.Reply.Protocol };
        SubscriptionReply.Write(writer, verb, name, count);
        context.Client.Say(writer.Written);
    }

    /// <summary>As in Redis, the reply counts only this node's receivers.</summary>
    private void Publish(CommandContext context, bool isOfShard)
    {
        var (client, messages) = (context.Client, context.Member.Messages);
        var mayTellOfWrite = context.Locks is not null || client.Running is { Writes: true }
            || client.NeededLsn > context.Store.ReleasedLsn;
        if (!messages.IsNeeded || !(mayTellOfWrite || messages.Holds(client.LastMessage)))
        {
            context.Reply.Integer(Deliver(context[1], context[2], isOfShard));
            return;
        }

        context.Reply.Integer(hub.CountReceivers(context[1], isOfShard));
        var deliver = Later(context[1].ToArray(), context[2].ToArray(), isOfShard);
        var length = context[1].Length + context[2].Length;
        if (client.Running is { IsSpanning: false } run)
        {
            run.Messages.Add((deliver, length));
        }
        else
        {
            client.LastMessage = messages.Add(context.Locks, deliver, length);
        }
    }

    private Action Later(byte[] channel, byte[] payload, bool isOfShard) => () => Deliver(channel, payload, isOfShard);

    private int Deliver(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> payload, bool isOfShard)
    {
        if (isOfShard)
        {
            return hub.PublishToShard(channel, payload);
        }

        links.Broadcast(channel, payload);
        return hub.Publish(channel, payload);
    }

    private void Channels(CommandContext context, SubscriptionKind kind)
    {
        if (context.Count > 3)
        {
            var word = System.Text.Encoding.Latin1.GetString(context[1]);
            context.Reply.Error(string.Create(
                CultureInfo.InvariantCulture, $"ERR unknown subcommand or wrong number of arguments for '{word}'. Try PUBSUB HELP."));
            return;
        }

        var pattern = context.Count == 3 ? context[2] : default;
        if (!context.AcceptsPattern(pattern))
        {
            return;
        }

        var names = hub.Names(kind, context.Count == 2, pattern);
        context.Reply.Array(names.Count);
        foreach (var name in names)
        {
            context.Reply.Bulk(name);
        }
    }

    private void Receivers(CommandContext context, SubscriptionKind kind)
    {
        context.Reply.Array(2 * (context.Count - 2));
        for (var i = 2; i < context.Count; i++)
        {
            context.Reply.Bulk(context[i]);
            context.Reply.Integer(hub.Receivers(kind, context[i]));
        }
    }
}
