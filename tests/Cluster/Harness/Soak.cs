using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>How often a test repeats: a few times in a test run, many times under <c>./build.sh soak</c>.</summary>
internal static class Soak
{
    /// <summary>Trait of the tests that <c>./build.sh soak</c> runs in full.</summary>
    public const string Trait = "Soak";

    /// <summary>Value of the trait for tests that vary what another one shows: only <c>./build.sh soak</c> runs them.</summary>
    public const string Only = "only";

    /// <summary>True under <c>./build.sh soak</c>.</summary>
    public static bool IsOn => Environment.GetEnvironmentVariable("TREFOIL_SOAK") == "1";

    /// <summary>The seed of random choices: <c>TREFOIL_TEST_SEED</c>, which the soak sets, or 0.</summary>
    public static int Seed =>
        int.TryParse(Environment.GetEnvironmentVariable("TREFOIL_TEST_SEED"), out var seed) ? seed : 0;

    /// <summary>Repetitions: <paramref name="inTest"/>, or <paramref name="inSoak"/> under soak.</summary>
    public static int Times(int inTest, int inSoak)
    {
        var isInSoak = TestContext.Current.Test?.Traits.ContainsKey(Trait) ?? true;
        Assert.True(isInSoak, "The soak would not run this test. Mark it [Trait(Soak.Trait, \"yes\")].");
        return IsOn ? inSoak : inTest;
    }

    /// <summary>As <see cref="Times"/>, divided among the parts that share a line of <c>soak-parts.txt</c>.</summary>
    public static int Share(int inTest, int inSoak)
    {
        var shares = int.TryParse(Environment.GetEnvironmentVariable("TREFOIL_SOAK_SHARES"), out var count) ? count : 1;
        return Times(inTest, (inSoak + shares - 1) / shares);
    }
}
