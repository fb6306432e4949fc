using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Docs;

public sealed class SecuredExampleTests
{
    [Fact]
    [Interop]
    public Task The_secured_cluster_works_as_shown() =>
        ExampleTests.AssertWorkAsync(Example.ReadAll(ExampleTests.Read("operating/security.md")));
}
