using Xunit;

namespace Trefoil.Unit.Testing;

/// <summary>Test classes that measure the heap of the whole process, so that no other test may run beside them.</summary>
[CollectionDefinition(nameof(Exclusive), DisableParallelization = true)]
public sealed class Exclusive;
