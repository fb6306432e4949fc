using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Tracking;

namespace Trefoil.KeyValue.Diagnostics;

/// <summary>One line of CLIENT LIST: Valkey's fields, in its order.</summary>
internal static class ClientLine
{
    public static void Append(StringBuilder text, Connection client, long nowMs)
    {
        var (culture, pending, query) = (CultureInfo.InvariantCulture, client.Pending, client.QueryBytes);
        text.Append(culture, $"id={client.Id} addr={client.Address} laddr={client.LocalAddress}");
        text.Append(culture, $" fd={client.Descriptor}");
        text.Append(culture, $" name={client.Name} age={(nowMs - client.CreatedMs) / 1000}");
        text.Append(culture, $" idle={Math.Max(0, nowMs - client.LastInteractionMs) / 1000}");
        text.Append(culture, $" flags={Flags(client)} capa={(client.FollowsRedirects ? "r" : "")}");
        text.Append(culture, $" db={client.Database}");
        text.Append(culture, $" sub={Count(SubscriptionKind.Channel)} psub={Count(SubscriptionKind.Pattern)}");
        text.Append(culture, $" ssub={Count(SubscriptionKind.Shard)} multi={client.Transaction?.Commands.Count ?? -1}");
        text.Append(culture, $" watch={client.WatchCount} qbuf={query}");
        text.Append(culture, $" qbuf-free={Math.Max(0, client.QueryCapacity - query)}");
        text.Append(culture, $" argv-mem=0 multi-mem={client.Transaction?.Bytes ?? 0} rbs={client.Output.Capacity}");
        text.Append(culture, $" rbp={pending} obl={pending} oll=0 omem={pending}");
        text.Append(culture, $" tot-mem={client.QueryCapacity + client.Output.Capacity} events=r");
        text.Append(culture, $" cmd={client.LastCommand?.Name ?? "NULL"} user={client.UserName}");
        text.Append(culture,
            $" redir={((Tracker?)client.Tracker)?.Options.Redirect ?? -1} resp={client.Output.Protocol}");
        text.Append(culture, $" lib-name={client.LibraryName} lib-ver={client.LibraryVersion}");
        text.Append(culture, $" tot-net-in={client.InputBytes} tot-net-out={client.OutputBytes}");
        text.Append(culture, $" tot-cmds={client.Commands}\n");

        int Count(SubscriptionKind kind) => client.Subscriptions?.Of(kind).Count ?? 0;
    }

    public static string Flags(Connection client)
    {
        var tracker = (Tracker?)client.Tracker;
        (char Letter, bool IsSet)[] flags =
        [
            ('O', client.IsMonitor), ('P', client.IsSubscribed), ('x', client.Transaction is not null),
            ('b', client.Waiting),
            ('t', tracker is not null), ('R', tracker is { IsRedirectBroken: true }),
            ('B', tracker is { Options.Broadcasts: true }),
            ('d', client.HasBrokenWatch), ('c', client.CloseAfterReply), ('r', client.ReadOnly), ('e', client.NoEvict),
            ('T', client.NoTouch), ('I', client.IsImportSource),
        ];
        return string.Concat(flags.Where(flag => flag.IsSet).Select(flag => flag.Letter).DefaultIfEmpty('N'));
    }
}
