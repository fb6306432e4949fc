using Trefoil.Cli.Processes;
using Xunit;

namespace Trefoil.Unit.Cli;

public sealed class GcVariablesTests
{
    [Theory]
    [InlineData("DOTNET_GCHeapHardLimit=0x8000000", "DOTNET_GCHeapHardLimit=8000000")]
    [InlineData("DOTNET_GCHeapHardLimitPercent=0X1E", "DOTNET_GCHeapHardLimitPercent=1E")]
    [InlineData("COMPlus_GCHeapHardLimit=0xC800000", "DOTNET_GCHeapHardLimit=C800000")]
    [InlineData("COMPlus_GCHeapHardLimit=0x1 DOTNET_GCHeapHardLimit=2", "")]
    [InlineData("DOTNET_GCHeapHardLimit=8000000 DOTNET_ROOT=0x1 OTHER=0x2", "")]
    public void Only_what_the_native_runtime_would_ignore_is_rewritten_and_only_once(string given, string expected)
    {
        var environment = given.Split(' ').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);

        var rewritten = GcVariables.Rewrite(environment);

        Assert.Equal(expected, string.Join(' ', rewritten.Select(pair => $"{pair.Key}={pair.Value}")));
        rewritten.ToList().ForEach(pair => environment[pair.Key] = pair.Value);
        Assert.Empty(GcVariables.Rewrite(environment));
    }
}
