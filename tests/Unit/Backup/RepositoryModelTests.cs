using Trefoil.Unit.Testing;
using Xunit;
using Xunit.Sdk;

namespace Trefoil.Unit.Backup;

public sealed class RepositoryModelTests
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Every_restore_fails_or_has_what_was_acknowledged_and_a_passed_check_promises_one()
    {
        var seeds = Soak.Times(30, 600);
        List<string> done = [];
        foreach (var seed in Enumerable.Range(1, seeds))
        {
            var model = new RepositoryModel((ulong)seed);
            try
            {
                for (var step = 0; step < 120; step++)
                {
                    await model.StepAsync();
                }
            }
            catch (XunitException error)
            {
                Assert.Fail($"Seed {seed}: {error.Message}\n{string.Join('\n', model.Done)}");
            }

            done.AddRange(model.Done);
        }

        string[] kinds = ["restore latest", "restore a time", "healthy", "prune", "switch", "inherit", "promote True"];
        Assert.All(kinds, kind => Assert.InRange(done.Count(step => step == kind), seeds / 10, int.MaxValue));
    }
}
