using System.Diagnostics;
using Trefoil.Claims;
using Trefoil.Cluster.Docs;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.ClaimClients;

[Interop]
public sealed class ClientTests(PackedClients clients) : IClassFixture<PackedClients>
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task The_tutorial_works_as_shown()
    {
        var page = ExampleTests.Read("claims-tutorial.md");
        Assert.Contains(
            $"```python\n{ExampleTests.Read("samples/Claims/catalogue.py")}```", page, StringComparison.Ordinal);
        Example install = new(
            $"export PYTHONPATH='{clients.Folder}'; cp $PYTHONPATH/catalogue.py .; ln -s {PackedClients.Python} bin",
            "");
        return ExampleTests.AssertWorkAsync(
            [.. Example.ReadAll(ExampleTests.Read("getting-started.md")).Take(2), install, .. Example.ReadAll(page)]);
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Each_client_goes_on_and_reads_its_writes_while_its_node_is_killed()
    {
        using var nodes = new SeededNodes("start", 3, 3);
        await SeededNodes.StartAsync(nodes.All);
        await nodes.SettledAsync();
        string[] urls = [.. nodes.All.Select(node => node.Api)];
        await LoadCatalogueAsync(urls);
        await File.WriteAllTextAsync($"{clients.Folder}/shop.key", SigningKey.Generate().ToPem(), Token);
        List<Process> programs =
        [
            Start(["dotnet", clients.AssemblyOf("Catalogue"), .. urls]), Start(["node", "catalogue.mjs", .. urls]),
            Start([PackedClients.Python, "catalogue.py", .. urls]), Start(["node", "claims_client.mjs", .. urls]),
            Start([PackedClients.Python, "claims_client.py", .. urls]),
        ];
        try
        {
            foreach (var (number, program) in programs.Index())
            {
                await ExpectAsync(program, number < 3 ? "catalogue/rug colour green" : "following");
            }

            foreach (var (program, count) in programs.Take(3).SelectMany(_ => (int[])[12, 11, 12], ValueTuple.Create))
            {
                await program.StandardInput.WriteLineAsync($"kettle {count}");
                await ExpectAsync(program, $"stock/kettle count {count}");
            }

            TaskCompletionSource[] busy = [new(), new(), new()];
            var killing = Task.WhenAll(busy.Select(each => each.Task)).ContinueWith(_ => nodes[0].Dispose(), Token);
            var counting = busy.Select((each, i) => CountStockAsync(programs[i], $"item{i}", each, killing)).ToList();
            await await Task.WhenAny(counting); // After one failure the others would never end.
            var counts = await Task.WhenAll(counting);

            await Task.WhenAll(programs.Select(FinishAsync));
            await Task.WhenAll(counts.Select((count, i) => ExpectAllAsync(urls[1..], $"stock/item{i}", count)));
        }
        finally
        {
            programs.ForEach(program => program.Kill());
            programs.ForEach(program => program.Dispose());
        }
    }

    private static async Task LoadCatalogueAsync(string[] urls)
    {
        using var client = new ClaimClient(urls, new() { Ack = "all", Timeout = Deadline });
        await client.PutAllAsync(
            from colour in (string[])["green", "green", "grey"]
            select SigningKey.Generate().Sign(new Claim("catalogue/rug", "colour", colour, 0.9)), Token);
        (await Tool.QuickVerbAsync("assert", "learn", "--prefix", "catalogue", "--url", urls[0])).Ok();
    }

    /// <summary>The program always has input waiting, so the kill meets a request. Counts its lines.</summary>
    private static async Task<int> CountStockAsync(
        Process program, string item, TaskCompletionSource busy, Task killing)
    {
        var (count, last) = (0, int.MaxValue);
        await program.StandardInput.WriteLineAsync($"{item} 0");
        for (; count < last; count++)
        {
            await program.StandardInput.WriteLineAsync($"{item} {count + 1}");
            await ExpectAsync(program, $"stock/{item} count {count}");
            _ = count >= 20 && busy.TrySetResult();
            last = killing.IsCompleted ? Math.Min(last, count + Soak.Times(20, 500)) : last;
        }

        return count + 1;
    }

    private static async Task ExpectAsync(Process program, string expected)
    {
        var line = await program.StandardOutput.ReadLineAsync(Token).AsTask().WaitAsync(Deadline, Token);
        Assert.Equal(expected, line ?? await program.StandardError.ReadToEndAsync(Token));
    }

    private static async Task FinishAsync(Process program)
    {
        program.StandardInput.Close();
        var errors = await program.StandardError.ReadToEndAsync(Token).WaitAsync(Deadline, Token);
        await program.WaitForExitAsync(Token);
        Assert.True(program.ExitCode == 0, errors);
    }

    private static async Task ExpectAllAsync(string[] survivors, string subject, int count)
    {
        ClaimQuery history = new() { Subject = subject, Lens = "skeptic", History = true };
        foreach (var url in survivors)
        {
            using var client = new ClaimClient([url], new() { Timeout = Deadline });
            await Eventually.Equals(subject, $"{count}", async () =>
                $"{(await client.QueryAsync(history, Token).FirstOrDefaultAsync(Token))?.Groups.Count}", Deadline);
        }
    }

    private Process Start(string[] command) => Tool.Start("env", ["-C", clients.Folder, .. command]);
}
