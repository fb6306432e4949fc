using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Compatibility;

/// <summary>A program that follows the manual of release 0.5.0 still finds every name that it shows.</summary>
public sealed class DocumentedNamesTests
{
    [Fact]
    public void Every_name_in_the_manual_of_release_0_5_0_exists()
    {
        var documented = File.ReadLines(Repository.PathOf("tests/Unit/Compatibility/documented-names.txt"))
            .Where(line => line.Length > 0 && !line.StartsWith('#'))
            .Select(line => line.Split(": "))
            .SelectMany(parts => OfferedNames.Of(parts[0], parts is [_, var names] ? names.Split(' ') : []))
            .ToList();

        var missing = documented.Except(OfferedNames.All()).ToList();

        Assert.NotEmpty(documented);
        Assert.True(missing.Count == 0, $"documented, and now missing:\n{string.Join('\n', missing)}");
    }
}
