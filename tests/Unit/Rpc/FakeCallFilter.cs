using Trefoil.Rpc;

namespace Trefoil.Unit.Rpc;

/// <summary>Lets every call through, until a test gives a reason.</summary>
internal sealed class FakeCallFilter : ICallFilter
{
    public string? Refusal { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public string? RefusalOf(string path, string caller) => null;
}
