using Trefoil.Rpc;

namespace Trefoil.Cluster.Harness;

/// <summary>Calls <c>rpc_port</c> as a program that is no node.</summary>
internal static class OutsideCalls
{
    public const string Caller = "test";

    public static RpcClient NewClient() =>
        new(new CallProof([""], () => null), TimeProvider.System, security: null, () => Caller);
}
