namespace Trefoil.Cli.Output;

/// <summary>The terminal's capabilities. <paramref name="CanAsk"/> means that stdin is a terminal, and
/// <paramref name="CanDraw"/> that stdout is. Answers to prompts are read from <paramref name="Input"/>.</summary>
internal sealed record Terminal(bool CanAsk, bool CanDraw, TextReader Input)
{
    public static Terminal OfProcess => new(!Console.IsInputRedirected, !Console.IsOutputRedirected, Console.In);
}
