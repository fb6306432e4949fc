// The .NET client's part of bench/claims_paths.py, which describes the requests on the standard input.
using System.Globalization;
using Trefoil.Claims;

var key = SigningKey.Generate();
using var client = new ClaimClient([args[0]], new() { Key = args is [_, "signed"] ? key : null });
while (await Console.In.ReadLineAsync() is { } line)
{
    var (operation, names) = (line.Split('\t')[0], line.Split('\t')[1..]);
    if (operation == "sign")
    {
        Console.WriteLine(string.Join('\t', names.AsParallel().AsOrdered().Select(Sign)));
        continue;
    }

    var items = 0;
    foreach (var name in names)
    {
        items += await RunAsync(operation, name);
    }

    Console.WriteLine(items);
}

async Task<int> RunAsync(string operation, string name) => operation switch
{
    "put" => (await client.PutAsync(ClaimOf(name, 0))).Created ? 1 : 0,
    "batch" => (await client.PutAllAsync(Enumerable.Range(0, 1000).Select(n => ClaimOf($"{name}/s{n % 100}", n)))).Count,
    "subject" => await client.QueryAsync(new() { Subject = name }).CountAsync(),
    "prefix" => await client.QueryAsync(new() { Prefix = name }).CountAsync(),
    "history" => await client.QueryAsync(new() { Subject = name, Lens = "all", History = true }).CountAsync(),
    _ => await client.FollowAsync(position: "start").Take(int.Parse(name, CultureInfo.InvariantCulture)).CountAsync(),
};

static Claim ClaimOf(string subject, int number) => new(subject, "causes", $"effect number {number}", 0.5);

// The members that sign a line of JSON, from its subject, text, confidence, source class and source.
string Sign(string fields)
{
    var parts = fields.Split('|');
    var claim = new Claim(parts[0], "causes", parts[1], double.Parse(parts[2], CultureInfo.InvariantCulture))
    {
        SourceClass = parts[3],
        SourceUri = parts[4],
    };
    return $",\"agent\":\"{key.Agent}\",\"signature\":\"{key.Sign(claim).Signature}\"";
}
