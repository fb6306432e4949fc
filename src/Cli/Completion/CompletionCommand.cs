using System.CommandLine;

namespace Trefoil.Cli.Completion;

/// <summary><c>trefoil completion</c>: scripts that ask the program itself, so that they never go stale.</summary>
internal static class CompletionCommand
{
    private static readonly Dictionary<string, string> Scripts = new()
    {
        ["bash"] = """
            # In ~/.bashrc: eval "$(trefoil completion bash)"
            _trefoil() {
                local word rest
                COMPREPLY=()
                while IFS=$'\t' read -r word rest; do
                    COMPREPLY+=("$word")
                done < <("${1/#\~/$HOME}" __complete "${COMP_WORDS[@]:1:COMP_CWORD-1}" ":$2" 2>/dev/null)
            }
            complete -o default -F _trefoil trefoil
            """,
        ["zsh"] = """
            #compdef trefoil
            # In ~/.zshrc, after compinit: eval "$(trefoil completion zsh)"
            _trefoil() {
                local -a found
                found=(${(f)"$(${~words[1]} __complete "${(@)words[2,CURRENT-1]}" ":$PREFIX" 2>/dev/null)"})
                found=("${(@)found/$'\t'/:}")
                if [[ -n $found[1] ]]; then _describe trefoil found; else _files; fi
            }
            if [[ $funcstack[1] == _trefoil ]]; then _trefoil "$@"; else compdef _trefoil trefoil; fi
            """,
        ["fish"] = """
            # trefoil completion fish > ~/.config/fish/completions/trefoil.fish
            function __trefoil_complete
                set -l words (commandline -opc)
                set -l current (commandline -ct)
                set -l found ($words[1] __complete $words[2..] ":$current" 2>/dev/null)
                if set -q found[1]
                    printf '%s\n' $found
                else
                    __fish_complete_path "$current"
                end
            end
            complete -c trefoil -f -a '(__trefoil_complete)'
            """,
        ["powershell"] = """
            # In $PROFILE: trefoil completion powershell | Out-String | Invoke-Expression
            Register-ArgumentCompleter -Native -CommandName trefoil -ScriptBlock {
                param($current, $command, $position)
                $program = $command.GetCommandName()
                $words = @($command.CommandElements | Select-Object -Skip 1 |
                    Where-Object { $_.Extent.EndOffset -lt $position } | ForEach-Object { $_.Extent.Text })
                & $program __complete @words ":$current" 2>$null | ForEach-Object {
                    $word, $description = $_ -split "`t", 2
                    if (-not $description) { $description = $word }
                    [System.Management.Automation.CompletionResult]::new($word, $word, 'ParameterValue', $description)
                }
            }
            """,
    };

    public static Command Build()
    {
        var shell = new Argument<string>("shell") { Description = "The script's first comment says how to install it." };
        shell.AcceptOnlyFromAmong([.. Scripts.Keys]);
        var command = new Command("completion", "Print a shell's completion script.") { shell };
        command.SetAction(parsed =>
            parsed.InvocationConfiguration.Output.Write(Scripts[parsed.GetRequiredValue(shell)] + "\n"));
        return command;
    }
}
