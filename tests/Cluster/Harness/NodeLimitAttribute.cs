using System.Collections.Concurrent;
using System.Reflection;
using Xunit;
using Xunit.v3;

namespace Trefoil.Cluster.Harness;

/// <summary>The <see cref="NodeBudget"/> of this run. It takes back the nodes that a test has not returned.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class NodeLimitAttribute : BeforeAfterTestAttribute
{
    /// <summary>A node that compiles at run time needs several times the CPU to start.</summary>
    private static readonly NodeBudget Budget = new(Environment.ProcessorCount * (Tool.IsNative ? 8 : 4));

    private static readonly ConcurrentDictionary<string, ConcurrentBag<IDisposable>> GrantsByTest = [];

    /// <summary>Blocks until the current test or fixture may start so many nodes.</summary>
    public static IDisposable Take(int nodes)
    {
        var context = TestContext.Current;
        var grant = Budget.TakeAsync(context.TestCollection?.UniqueID ?? "", nodes).GetAwaiter().GetResult();
        if (context.Test is { } test)
        {
            GrantsByTest.GetOrAdd(test.UniqueID, _ => []).Add(grant);
        }

        return grant;
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        GrantsByTest.TryRemove(test.UniqueID, out var grants);
        foreach (var grant in grants ?? [])
        {
            grant.Dispose();
        }
    }
}
