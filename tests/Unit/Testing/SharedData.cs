using Xunit;

namespace Trefoil.Unit.Testing;

/// <summary>Test data of other projects, kept beside the repository in <c>../shared/data</c>.</summary>
/// <remarks>Tests that read it carry <c>[Trait("Tier", "interop")]</c>.</remarks>
internal static class SharedData
{
    /// <summary>The path of a file or folder in it. Skips the test if the data is absent: call it in a test.</summary>
    public static string PathOf(string relative)
    {
        var root = Path.GetFullPath(Repository.PathOf("../shared/data"));
        Assert.SkipUnless(Directory.Exists(root), $"Needs the third-party test data '{relative}'; there is no {root}.");
        return Path.Combine(root, relative);
    }
}
