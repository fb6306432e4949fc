using System.Collections.Concurrent;
using System.Reflection;
using Xunit.v3;

[assembly: Trefoil.Unit.Testing.HangWatch]

namespace Trefoil.Unit.Testing;

/// <summary>Ends the run with the name of a test that hangs, long before the whole run would be killed.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class HangWatchAttribute : BeforeAfterTestAttribute
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);
    private static readonly ConcurrentDictionary<string, ITimer> Running = [];

    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        var limit = Soak.IsOn || test.Explicit ? Timeout.InfiniteTimeSpan : Limit;
        Running[test.UniqueID] =
            TimeProvider.System.CreateTimer(_ => End(test.TestDisplayName), null, limit, Timeout.InfiniteTimeSpan);
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        Running.TryRemove(test.UniqueID, out var timer);
        timer?.Dispose();
    }

    private static void End(string test)
    {
        using var output = new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true };
        output.WriteLine($"FAILED {test}: it has not ended within {Limit.TotalMinutes} minutes");
        Environment.FailFast("A test hangs.");
    }
}
