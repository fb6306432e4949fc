using Trefoil.KeyValue.Commands;

namespace Trefoil.Gateway.Keys;

/// <summary>SUBSCRIBE and its relatives.</summary>
internal sealed partial class Session
{
    private Step Listen(CommandArguments words) => Alone(Copy(words), async (command, cancellation) =>
    {
        if (_subscription is null)
        {
            (_subscription, var error) = await Subscription.OpenAsync(_routes.Cluster, HomeSlot, _replies, _own.Protocol == 2, _proxy.Draw(), cancellation);
            if (_subscription is null)
            {
                return error;
            }
        }

        return await _subscription.SayAsync(command, _proxy.Time, cancellation);
    });
}
