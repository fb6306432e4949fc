using System.Text;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Tracking;

/// <summary>CLIENT TRACKING, TRACKINGINFO, GETREDIR and CACHING.</summary>
internal sealed class TrackingCommands(TrackingTable tracking)
{
    public IEnumerable<CommandBinding> Bindings =>
    [
        new("client|tracking", Switch),
        new("client|trackinginfo", Answer),
        new("client|getredir", Answer),
        new("client|caching", Answer),
    ];

    private static void Answer(CommandContext context) =>
        TrackingState.Answer((Tracker?)context.Client.Tracker, context.Words, context.Reply);

    private void Switch(CommandContext context)
    {
        var client = context.Client;
        var problem = TrackingOptions.Read(
            context.Words, ((Tracker?)client.Tracker)?.Options, id => tracking.Clients.Find(id) is not null,
            out var next);
        if (problem is not null)
        {
            context.Reply.Error(Encoding.Latin1.GetBytes(problem));
            return;
        }

        if (next is null)
        {
            tracking.Stop(client);
        }
        else
        {
            tracking.Start(client, next);
        }

        context.Reply.Ok();
    }
}
