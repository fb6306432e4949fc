using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;

namespace Trefoil.Cli.Demo;

/// <summary>A few hundred keys of every type, spread over all slots.</summary>
internal static class SampleData
{
    private const int Users = 150;
    private const int Pages = 100;
    private const int Sessions = 50;
    private static readonly string[] Cities = ["Bern", "Lima", "Oslo", "Quito", "Riga", "Suva"];

    public static IEnumerable<string> Keys => Commands().Select(command => command[1]);

    /// <summary>Loads the data; returns the first error.</summary>
    public static async Task<CliFailure?> LoadAsync(ClusterClient client, CancellationToken cancellation)
    {
        var replies = await Task.WhenAll(Commands().Select(c =>
        {
            var command = new RespCommand(c);
            return client.SendAsync(HashSlot.Of(command.Arguments[1].Span), command, cancellation);
        }));
        return replies.FirstOrDefault(r => r.IsError) is { } refused
            ? CliFailure.Failed($"the sample keys could not be loaded: {refused.Text}")
            : null;
    }

    private static IEnumerable<string[]> Commands()
    {
        // A fixed seed gives every demo the same data, so the documentation's examples stay true.
        var random = new Prng(2026);
        for (var i = 1; i <= Users; i++)
        {
            yield return ["HSET", $"user:{i}", "name", $"user {i}", "city", Cities[random.Below(Cities.Length)], "visits", $"{random.Below(1000)}"];
        }

        for (var i = 1; i <= Pages; i++)
        {
            yield return ["SET", $"page:{i}:views", $"{random.Below(100000)}"];
        }

        for (var i = 1; i <= Sessions; i++)
        {
            yield return ["SET", $"session:{i}", $"user:{1 + random.Below(Users)}", "EX", "3600"];
        }
    }
}
