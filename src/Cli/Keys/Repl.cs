using System.Text;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Keys.Editing;
using Trefoil.Cli.Output;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys;

/// <summary>The interactive loop of <c>trefoil kv</c>.</summary>
internal sealed class Repl(KvSession session, RoamingConnection link, ReplyPrinter printer)
{
    private const string ClearScreen = "\e[H\e[2J";

    private readonly History _history = new(History.DefaultPath, printer.Note);
    private CommandCatalog _catalog = new(RespReply.Error("ERR not loaded"));

    private string Prompt =>
        Screen.Safe(link.Database == "0" ? $"{link.Node}" : $"{link.Node}[{link.Database}]")
        + (session.IsInTransaction ? "(TX)> " : "> ");

    private static int Width => Console.WindowWidth is > 0 and var width ? width : 80;

    public async Task<CliFailure?> RunAsync(CancellationToken cancellation)
    {
        await LoadCatalogAsync(cancellation);
        using var keyboard = new Keyboard();
        printer.Hint("Type help for help.");
        while (await ReadAsync(keyboard, cancellation) is { } line)
        {
            _history.Add(line);
            var command = CommandWords.Split(Encoding.UTF8.GetBytes(line));
            switch (command?.Word(0))
            {
                case null:
                    printer.Note("Not sent: " + CommandWords.Unbalanced);
                    break;
                case "quit" or "exit":
                    return null;
                case "clear":
                    printer.Write(ClearScreen);
                    break;
                case "help" or "?":
                    printer.Write(_catalog.Help($"{command.Word(1)} {command.Word(2)}"));
                    break;
                case var name when command.Arguments.Count > 0:
                    var (error, failure) =
                        await keyboard.UntilCtrlCAsync(stop => session.RunAsync(command, stop), cancellation);
                    if (failure is not null)
                    {
                        printer.Note("trefoil: " + failure.Message);
                    }
                    else if (name is "auth" or "hello" && error is null)
                    {
                        await LoadCatalogAsync(cancellation);
                    }

                    break;
            }
        }

        return null;
    }

    private async Task LoadCatalogAsync(CancellationToken cancellation)
    {
        if (_catalog.IsEmpty && !session.IsInTransaction)
        {
            _catalog = new(await link.AskAsync(new("COMMAND", "DOCS"), cancellation));
        }
    }

    /// <summary>The next line; null at the end of input.</summary>
    private async Task<string?> ReadAsync(Keyboard keyboard, CancellationToken cancellation)
    {
        var editor = new LineEditor(_history.Lines, _catalog.Complete);
        while (true)
        {
            if (!keyboard.HasMore)
            {
                printer.Write(LineView.Draw(
                    editor.Prompt ?? Prompt, editor.Text, editor.Cursor, _catalog.Hint(editor.Text), Width));
            }

            var effect = editor.Press(await keyboard.NextAsync(cancellation));
            if (effect is Effect.None or Effect.ClearScreen)
            {
                printer.Write(effect == Effect.ClearScreen ? ClearScreen : "");
                continue;
            }

            printer.Write($"\r\e[K{Prompt}{Screen.Safe(editor.Text)}{(effect == Effect.Cancel ? "^C" : "")}\n");
            if (effect != Effect.ShowChoices)
            {
                return effect switch { Effect.Submit => editor.Text, Effect.Cancel => "", _ => null };
            }

            printer.Write(LineView.Columns(editor.Choices, Width));
        }
    }
}
