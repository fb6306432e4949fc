using System.Runtime.CompilerServices;
using Xunit;

namespace Trefoil.Unit.Testing;

/// <summary>How often a test repeats: a few times in a test run, many times under <c>./build.sh soak</c>.</summary>
internal static class Soak
{
    /// <summary>Trait of the tests that <c>./build.sh soak</c> runs in full.</summary>
    public const string Trait = "Soak";

    /// <summary>Value of the trait for tests that only <c>./build.sh soak</c> runs.</summary>
    public const string Only = "only";

    private static int _shares = 1;

    /// <summary>True under <c>./build.sh soak</c>.</summary>
    public static bool IsOn { get; private set; }

    /// <summary><c>TREFOIL_TEST_IO_THREADS</c>, or 1.</summary>
    public static int IoThreads { get; private set; }

    /// <summary>The seed of random choices: <c>TREFOIL_TEST_SEED</c>, which the soak sets, or 0.</summary>
    public static int Seed { get; private set; }

    /// <summary>Repetitions: <paramref name="inTest"/>, or <paramref name="inSoak"/> under soak.</summary>
    public static int Times(int inTest, int inSoak)
    {
        var isInSoak = TestContext.Current.Test?.Traits.ContainsKey(Trait) ?? true;
        Assert.True(isInSoak, "The soak would not run this test. Mark it [Trait(Soak.Trait, \"yes\")].");
        return IsOn ? inSoak : inTest;
    }

    /// <summary>Random rounds, divided among the parts that share a line of <c>soak-parts.txt</c>.</summary>
    public static int Share(int inTest, int inSoak) => Times(inTest, (inSoak + _shares - 1) / _shares);

    /// <summary>Removes the soak's variables, because verbs that run in this process refuse unknown ones.</summary>
    [ModuleInitializer]
    internal static void TakeVariables()
    {
        IsOn = Take("TREFOIL_SOAK") == "1";
        IoThreads = int.TryParse(Take("TREFOIL_TEST_IO_THREADS"), out var count) ? count : 1;
        Seed = int.TryParse(Take("TREFOIL_TEST_SEED"), out var seed) ? seed : 0;
        _shares = int.TryParse(Take("TREFOIL_SOAK_SHARES"), out var shares) ? shares : 1;
    }

    private static string? Take(string name)
    {
        var value = Environment.GetEnvironmentVariable(name);
        Environment.SetEnvironmentVariable(name, null);
        return value;
    }
}
