using System.Globalization;
using Trefoil.Claims;

using var client = new ClaimClient(args, new() { Key = SigningKey.FromPem(File.ReadAllText("shop.key")) });

await foreach (var contested in client.ContestedAsync("catalogue"))
{
    var best = await client.AskAsync(contested.Subject, contested.Predicate, "reliability");
    Console.WriteLine($"{contested.Subject} {contested.Predicate} {best?.Value}");
}

while (Console.ReadLine()?.Split(' ') is [var item, var count])
{
    await client.SetAsync(
        new($"stock/{item}", "count", long.Parse(count, CultureInfo.InvariantCulture), Confidence: 1));
    var stock = await client.AskAsync($"stock/{item}", "count");
    Console.WriteLine($"stock/{item} count {stock?.Value}");
}
