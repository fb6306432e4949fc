namespace Trefoil.Cli.Output;

/// <summary>The terminal's capabilities. <paramref name="CanAsk"/> means that stdin is a terminal, and
/// <paramref name="CanDraw"/> that stdout is. Answers to prompts are read from <paramref name="Input"/>.</summary>
internal sealed record Terminal(bool CanAsk, bool CanDraw, TextReader Input)
{
    public static Terminal OfProcess => new(!Console.IsInputRedirected, !Console.IsOutputRedirected, Console.In);

    /// <summary>Asks on <paramref name="output"/> for a word to be typed. Without a terminal or an output it
    /// refuses.</summary>
    public async Task<CliFailure?> ConfirmAsync(TextWriter? output, string danger, string word)
    {
        if (!CanAsk || output is null)
        {
            return CliFailure.Usage($"{danger} Pass --yes to confirm. Nothing was changed.");
        }

        await output.WriteLineAsync(danger);
        await output.WriteAsync($"Type {word} to continue: ");
        await output.FlushAsync();
        return (await Input.ReadLineAsync())?.Trim() == word
            ? null
            : CliFailure.Failed("not confirmed. Nothing was changed.");
    }
}
