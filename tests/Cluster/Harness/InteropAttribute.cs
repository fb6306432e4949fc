using Xunit;
using Xunit.v3;

namespace Trefoil.Cluster.Harness;

/// <summary>Needs outside programs or network namespaces, so <c>./build.sh test Cluster</c> leaves it out.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class InteropAttribute : Attribute, ITraitAttribute
{
    private const string Trait = "Tier";

    /// <summary>Whether the running test, or the class whose fixture is starting, has this attribute.</summary>
    public static bool IsCurrent =>
        (TestContext.Current.Test?.Traits ?? TestContext.Current.TestClass?.Traits)?.ContainsKey(Trait) == true;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Trait, "interop")];
}
