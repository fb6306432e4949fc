using Xunit.v3;

namespace Trefoil.Unit.Testing;

/// <summary>Takes seconds, so <c>./build.sh test</c> leaves it to <c>./build.sh rest</c>.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class SlowAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "slow")];
}
